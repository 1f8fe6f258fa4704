// The cases are held to the schemas of `kubewire test`.
import { type CaseFile, printCasePath } from '@kubewire/kube-model/cases'
import { decodeValue } from '@kubewire/manifests/internal'

/** The paths of unknown keys, and of values that do not fit. */
export function schemaFaults(schema: Parameters<typeof decodeValue>[0], { data }: CaseFile): readonly string[] {
  const decoded = decodeValue(schema, data)
  return 'errors' in decoded ? decoded.errors.map(({ path }) => printCasePath(path)) : []
}
