// The `-o` flag of the commands whose only output formats are text and JSON.

import { printJson } from '@kubewire/analysis/internal'
import { UsageError } from '../exit-code.ts'

export const textOrJsonFlags = {
  output: { kind: 'string', default: 'text', help: 'text or json', shorthand: 'o' },
} as const

/**
 * Returns the output in the given format. Only the callback for that format is called.
 *
 * @throws UsageError when the format is neither `text` nor `json`
 */
export function printTextOrJson(format: string, text: () => string, value: () => unknown): string {
  checkTextOrJson(format)
  return format === 'text' ? text() : printJson(value())
}

/** @throws UsageError when the format is neither `text` nor `json` */
export function checkTextOrJson(format: string): void {
  if (format !== 'text' && format !== 'json') throw new UsageError('expected -o text or -o json')
}
