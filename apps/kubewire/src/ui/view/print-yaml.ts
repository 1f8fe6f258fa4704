// Formats an object as YAML for the web UI's object dialog, in kubectl's layout.

import { stringify } from 'yaml'

/** Returns the YAML for a JSON value, ending with a newline. */
export function printYaml(value: unknown): string {
  return stringify(value, { compat: 'yaml-1.1', indentSeq: false, lineWidth: 0, aliasDuplicateObjects: false })
}
