import { readFileSync } from 'node:fs'

/** The content of a file of the system; empty if it cannot be read. */
export function readText(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
