// Runs two versions on seeded clusters, directories and scenario files.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parse } from 'yaml'
import { seeded } from '../differential/seeded.ts'
import { correctedKinds } from '../packages/corrected-results.ts'
import { type Attributed, activeKinds, attribute, attributeByDirection, kindsIn } from './attribute.ts'
import { compare, compareDocuments, type Pair } from './differences.ts'
import { type Document, documentOf, documentsIn, filesIn } from './documents.ts'
import { isFields, valuesAt } from './fields.ts'
import { observeLint, observeScenario } from './observe-commands.ts'
import { untidyCluster } from './untidy-cluster.ts'
import type { Validator, Validity } from './validator.ts'

export interface Inputs {
  readonly seeds: readonly number[]
  readonly directories: readonly string[]
  /** Whether to add the examples and cases of the older version, which use nothing that it lacks. */
  readonly hasExamples: boolean
  /** Without it, the first seed chooses a twentieth of the cases. */
  readonly hasAllCases: boolean
}

export interface Run {
  readonly findings: readonly (Attributed & { readonly input: string })[]
  readonly scenarioCount: number
  readonly directoryCount: number
  /** The directories without a valid object or a scenario. */
  readonly unread: readonly string[]
  readonly objectCounts: Readonly<Record<Validity, number>>
}

export async function runInputs(pair: Pair, validator: Validator, inputs: Inputs): Promise<Run> {
  const kinds = activeKinds(correctedKinds, pair.older.name, pair.newer.name)
  const findings: Run['findings'][number][] = []
  const unread: string[] = []
  const objectCounts = { valid: 0, rejected: 0, custom: 0 }

  function record(input: string, found: readonly Attributed[]): void {
    for (const one of found) findings.push({ ...one, input: input.replace(`${pair.older.checkout}/`, '') })
  }

  /** @returns how many objects were compared */
  async function runObjects(input: string, documents: readonly Document[]): Promise<number> {
    const accepted: Document[] = []
    for (const document of documents) {
      const validity = await validator.check(document)
      objectCounts[validity] += 1
      if (validity !== 'rejected') accepted.push(document)
    }
    record(input, await attribute(accepted, kinds, (some, subjects) => compareDocuments(pair, some, subjects)))
    return accepted.length
  }

  for (const seed of inputs.seeds) await runObjects(`seed ${seed}`, untidyCluster(seeded(seed)).map(documentOf))

  const directories = [...(inputs.hasExamples ? examplesOf(pair.older.checkout) : []), ...inputs.directories]
  for (const directory of directories) {
    const documents = documentsIn(directory)
    const compared = await runObjects(directory, documents)
    if (compared === 0 && scenariosIn(directory).length === 0) unread.push(directory)
    const differences = await compare(pair, 'lint', directory, (product) => observeLint(product, directory))
    record(`${directory}, as it is`, attributeByDirection(differences, kindsIn(documents, kinds), documents))
  }

  const cases = inputs.hasExamples ? scenariosIn(join(pair.older.checkout, 'test/conformance/cases')) : []
  const chosen = inputs.hasAllCases ? cases : seeded(inputs.seeds[0] ?? 1).some(cases, 0.05)
  const scenarios = [...directories.flatMap(scenariosIn), ...chosen]
  for (const path of scenarios) {
    const differences = await compare(pair, 'test', path, (product) => observeScenario(product, path))
    if (differences.length === 0) continue
    const documents = valuesAt(parse(readFileSync(path, 'utf8')), 'cluster')
      .filter(isFields)
      .map(documentOf)
    record(path, attributeByDirection(differences, kindsIn(documents, kinds), documents))
  }
  return { findings, unread, objectCounts, directoryCount: directories.length, scenarioCount: scenarios.length }
}

function examplesOf(checkout: string): readonly string[] {
  return readdirSync(join(checkout, 'examples'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => join(checkout, 'examples', name))
    .filter((directory) => documentsIn(directory).length > 0)
}

function scenariosIn(directory: string): readonly string[] {
  return filesIn(directory, /\.ya?ml$/).filter((path) =>
    /^(?:queries|flows|requests|admission|connections|steps):/m.test(readFileSync(path, 'utf8')),
  )
}
