// Recognizes the scenario files of `kubewire test`, which mention hosts and ports but are not deployed.

import { existsSync } from 'node:fs'
import type { Input, Skipped } from '@kubewire/analysis'
import { isDirectory, readFileText } from '@kubewire/manifests/internal'
import { parseCase } from '../cases/read-case.ts'
import { splitMergeConflicts } from './merge-conflicts.ts'

/** A conflict is tolerated, because `init --accept` compares the files before it resolves one. */
export function isScenarioText(text: string): boolean {
  return [...new Set(splitMergeConflicts(text))].some((version) => 'area' in parseCase('', version))
}

/** Removes the scenario files from the skipped files that a diff compares. */
export function withoutScenarioFiles(input: Input): Input {
  const isScenario = ({ name, digest }: Skipped): boolean =>
    digest !== undefined &&
    /\.ya?ml$/.test(name) &&
    existsSync(name) &&
    !isDirectory(name) &&
    isScenarioText(readFileText(name))
  return { ...input, skipped: (input.skipped ?? []).filter((entry) => !isScenario(entry)) }
}
