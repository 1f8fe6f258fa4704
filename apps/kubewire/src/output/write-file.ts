// Writes the files that commands generate.
import { writeFileSync } from 'node:fs'
import { InputError } from '../exit-code.ts'

/** Runs a write to `path`, and turns its failure into an InputError. */
export function guardWrite(path: string, write: () => void): void {
  try {
    write()
  } catch (cause) {
    throw new InputError(`cannot write ${path}: ${(cause as NodeJS.ErrnoException).code}`, { cause })
  }
}

/** @throws InputError when the file cannot be written */
export function writeTextFile(file: string, text: string): void {
  guardWrite(file, () => writeFileSync(file, text))
}
