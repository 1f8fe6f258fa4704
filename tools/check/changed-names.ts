// Compares the record of released names with what a checkout offers. Names are paths, such as `Options.tls.ca`.

import { codeSpans } from './documented-names.ts'

/** The members of a new name are not listed. */
export function addedNames(released: readonly string[], offered: readonly string[]): string[] {
  const known = new Set(released.flatMap(prefixesOf))
  const added = offered.flatMap((name) => prefixesOf(name).find((prefix) => !known.has(prefix)) ?? [])
  return [...new Set(added)].sort()
}

/** The names as an upgrade step writes them, such as `connect.context`. The members of a removed name are not listed. */
export function removedNames(released: readonly string[], exists: (name: string) => boolean): string[] {
  const removed = released.flatMap((name) => (exists(name) ? [] : prefixesOf(name).find((one) => !exists(one))!))
  return [...new Set(removed.map((name) => name.replaceAll(/^\.|\.\(\d*\)(?=\.)|\[\]/g, '')))].sort()
}

/** The code spans of one section of docs/upgrading.md. */
export function namesInUpgradeSteps(page: string, version: string): ReadonlySet<string> {
  return new Set(codeSpans(page.split(/^## /m).find((section) => section.startsWith(`${version}\n`)) ?? ''))
}

function prefixesOf(name: string): string[] {
  const steps = name.split('.')
  return steps.map((_, at) => steps.slice(0, at + 1).join('.')).filter((prefix) => prefix !== '')
}
