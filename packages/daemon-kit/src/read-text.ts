import { readFileSync } from 'node:fs'

/** Returns the content of a file, such as one in `/proc`, or an empty string if it cannot be read. */
export function readTextOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}
