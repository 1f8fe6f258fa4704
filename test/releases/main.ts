// `pnpm test:releases`: runs released commits and today's code on the same input, and prints what differs.

import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { isAbsolute, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { whyNoOriginals } from '../harness/api-server.ts'
import { whyNoNetns } from '../harness/netns.ts'
import { releases, root } from '../packages/released-files.ts'
import { type Pair, printDifference } from './differences.ts'
import { printDocuments } from './documents.ts'
import { loadVersion } from './load-version.ts'
import { type Run, runInputs } from './run-inputs.ts'
import { startValidator } from './validator.ts'

const comparable = releases().slice(-2)
const usage = `usage: pnpm test:releases [flags] [DIRECTORY…]
  --release NAME  ${comparable.join(' or ')} (default: both)
  --newer NAME    a release, or the absolute path of a checkout, to take the place of today's code
  --seed N        the first seed (default 1)
  --seeds N       the number of seeded clusters (default 10)
  --all-cases     run every conformance case, not a sample
  --no-examples   skip the release's examples and cases
Exits with 1 if a difference is not in corrected-results.ts, if it is open (listed as wrong today), or if a directory has nothing to compare.`
const savedInputs = join(root, 'node_modules/.cache/against')

const { values, directories } = readArguments()
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => Number(values.seed) + index)
const obstacle = whyNoNetns() ?? whyNoOriginals('server', 'kube-apiserver')
if (obstacle !== undefined) refuse(`kube-apiserver cannot run here: ${obstacle}`)

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-against-'))
const validator = await startValidator()
try {
  const newer = await loadVersion(values.newer, scratch)
  for (const release of values.release) {
    const pair = { older: await loadVersion(release, scratch), newer, scratch, resultCount: 0 }
    const run = await runInputs(pair, validator, {
      seeds,
      directories,
      hasExamples: !values['no-examples'],
      hasAllCases: values['all-cases'],
    })
    report(pair, run)
    if (run.unread.length > 0 || run.findings.some(({ kind }) => kind === undefined || kind.isOpen))
      process.exitCode = 1
  }
} finally {
  await validator.close()
  rmSync(scratch, { recursive: true, force: true })
}

function readArguments() {
  try {
    const parsed = parseArgs({
      allowPositionals: true,
      options: {
        release: { type: 'string', multiple: true, default: comparable },
        newer: { type: 'string', default: 'today' },
        seed: { type: 'string', default: '1' },
        seeds: { type: 'string', default: '10' },
        'all-cases': { type: 'boolean', default: false },
        'no-examples': { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    })
    if (parsed.values.help) {
      console.log(usage)
      process.exit(0)
    }
    const { release, newer, seed, seeds } = parsed.values
    for (const name of newer === 'today' || isAbsolute(newer) ? release : [...release, newer])
      if (!comparable.includes(name)) throw new Error(`${name} is not a release that can be compared`)
    for (const number of [seed, seeds]) if (!/^\d+$/.test(number)) throw new Error(`${number} is not a whole number`)
    // pnpm starts a script in the checkout, wherever it was called.
    const directories = parsed.positionals.map((path) => resolve(process.env['INIT_CWD'] ?? '', path))
    for (const path of directories) if (!existsSync(`${path}/.`)) throw new Error(`${path} is not a directory`)
    return { values: parsed.values, directories }
  } catch (error) {
    return refuse(`${error instanceof Error ? error.message : error}\n${usage}`)
  }
}

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}

function report({ older, newer, resultCount }: Pair, { findings, objectCounts, ...run }: Run): void {
  const { valid, custom, rejected } = objectCounts
  console.log(`${older.name} → ${newer.name}: ${findings.length} of ${resultCount} results differ`)
  console.log(
    `  ${seeds.length} clusters from seed ${values.seed}, ${run.directoryCount} directories, ${run.scenarioCount} scenarios`,
  )
  console.log(`  ${valid} valid objects, ${custom} custom resources (not validated), ${rejected} rejected and skipped`)
  for (const directory of run.unread) console.log(`not compared: ${directory} has no valid object and no scenario`)
  for (const heading of [...new Set(findings.map(headingOf))].sort()) {
    const group = findings.filter((one) => headingOf(one) === heading)
    const firstOfEachInput = group.filter((one, index) => one.input !== group[index - 1]?.input)
    console.log(`${heading} (results: ${group.length}, inputs: ${firstOfEachInput.length})`)
    for (const { input, difference, documents, kind } of firstOfEachInput.slice(0, group[0]?.kind ? 1 : 3)) {
      console.log(`  ${input}: ${printDifference(difference)}`)
      if (kind !== undefined) continue
      mkdirSync(savedInputs, { recursive: true })
      const path = join(mkdtempSync(`${savedInputs}/`), 'objects.yaml')
      writeFileSync(path, printDocuments(documents))
      console.log(`    ${path}`)
    }
  }
}

function headingOf({ kind, difference: { subject, was, now } }: Run['findings'][number]): string {
  if (kind === undefined) return `unlisted: ${subject}, ${was.outcome} → ${now.outcome}`
  return `${kind.isOpen ? 'open' : 'corrected'}: ${kind.name}`
}
