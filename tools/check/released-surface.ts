// Fails when something that the user docs of a release show is gone, and no unreleased upgrade step names it: an export,
// a type in its signature or a member, a flag, a field of JSON output or a chart value. It also lists the names that a
// release would add. Needs the bundles.
// `--record [CHECKOUT]` updates the record for the version of this or another checkout.

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { addedNames, namesInUpgradeSteps, removedNames } from './changed-names.ts'
import { type Offer, readExports } from './released-exports.ts'

/** Where (an entry point, a command, a chart) → the names that it offers. */
type Surface = ReadonlyMap<string, readonly string[]>

const root = fileURLToPath(new URL('../..', import.meta.url))
const recordPath = join(root, 'tools/check/released-surface.txt')
const daemons = ['coredns-ts', 'kube-proxy-ts', 'ingress-ts']
const shop = '-f examples/shop'
const jsonCommands = [
  `dns render ${shop}`,
  `dns explain tea.shop.svc.cluster.local ${shop}`,
  `proxy explain --from 192.0.2.99 --to service/shop/tea ${shop}`,
  `ingress explain https://shop.example.org/coffee ${shop}`,
  ...['render', 'list', 'backends', 'certs'].map((verb) => `ingress ${verb} ${shop}`),
  ...['dns', 'proxy', 'ingress'].map((area) => `${area} diff examples/shop examples/shared-host`),
  `explain https://shop.example.org/coffee ${shop}`,
  'diff examples/shop examples/shared-host',
  'lint -f examples/shared-host',
  'lint --list',
  `audit ${shop}`,
  'test examples/ci/scenarios',
]

const [option, released = root] = process.argv.slice(2)
const current = readSurface(released)
const recorded = existsSync(recordPath) ? parseRecord(readFileSync(recordPath, 'utf8')) : new Map<string, string[]>()
const readText = (path: string): string => readFileSync(join(released, path), 'utf8')
const version = option === '--record' ? JSON.parse(readText('apps/kubewire/package.json')).version : 'Unreleased'
const announced = namesInUpgradeSteps(readText('docs/upgrading.md'), version)
const exists = (where: string, name: string): boolean => current.get(where)?.has(name) ?? false
const removed = [...recorded].flatMap(([where, names]) =>
  removedNames(names, (name) => exists(where, name)).map((name) => ({ where, name })),
)
const lost = removed
  .filter(({ name }) => !announced.has(name))
  .map(({ where, name }) => `${where}: \`${name}\` is gone, and docs/upgrading.md does not name it under "${version}"`)

if (option === '--record' && lost.length === 0) {
  const all = [...current].map(([where, offer]) => {
    const kept = recorded.get(where)?.filter((name) => offer.has(name)) ?? []
    return `${where}\t${[...new Set([...kept, ...offer.names()])].sort().join(' ')}`
  })
  writeFileSync(
    recordPath,
    `${all
      .filter((line) => !line.endsWith('\t'))
      .sort()
      .join('\n')}\n`,
  )
} else {
  const added = [...current].flatMap(([where, offer]) =>
    addedNames(recorded.get(where) ?? [], offer.names()).map((name) => `new: ${where}: ${name}`),
  )
  const summary = `${[...recorded.values()].flat().length} released names, ${removed.length} gone, ${added.length} new`
  console.log([...added, ...lost, summary].join('\n'))
  process.exitCode = lost.length > 0 || recorded.size === 0 ? 1 : 0
}

function parseRecord(text: string): Surface {
  return new Map(
    text
      .trimEnd()
      .split('\n')
      .map((line) => line.split('\t'))
      .map(([where = '', names = '']) => [where, names.split(' ').filter((name) => name !== '')]),
  )
}

function readSurface(checkout: string): ReadonlyMap<string, Offer> {
  const run = (app: string, line: string): { stdout: string; stderr: string } =>
    spawnSync(process.execPath, [`apps/${app}/dist/main.js`, ...line.split(' ')], {
      cwd: checkout,
      encoding: 'utf8',
      maxBuffer: 1e8,
    })
  for (const app of ['kubewire', ...daemons]) {
    if (!existsSync(join(checkout, `apps/${app}/dist/main.js`))) throw new Error(`${app} is not built; run pnpm bundle`)
  }
  const surface = new Map<string, readonly string[]>()
  for (const daemon of daemons) {
    const { stdout, stderr } = run(daemon, '--help')
    surface.set(`flags of ${daemon}`, flagNames(stdout + stderr))
  }
  for (const [, command] of run('kubewire', '--help').stdout.matchAll(/^ {2}([a-z]+(?: [a-z]+)?) {2}/gm))
    surface.set(`flags of kubewire ${command}`, flagNames(run('kubewire', `${command} --help`).stdout))
  for (const line of jsonCommands)
    surface.set(`JSON of kubewire ${line}`, fieldPaths(JSON.parse(run('kubewire', `${line} -o json`).stdout || 'null')))
  const offers = new Map<string, Offer>()
  for (const [where, names] of surface) offers.set(where, offerOf(names))
  for (const [entry, offer] of readExports(checkout)) offers.set(`exports of ${entry}`, offer)
  for (const daemon of daemons) offers.set(`values of ${daemon}`, chartValues(join(checkout, `deploy/${daemon}/chart`)))
  return offers
}

/** The values with a default, and those that only the templates name. */
function chartValues(chart: string): Offer {
  const read = (path: string): string => readFileSync(join(chart, path), 'utf8')
  const templates = readdirSync(join(chart, 'templates')).map((name) => read(`templates/${name}`))
  const used = templates.join('\n').match(/(?<=\.Values)(?:\.\w+)+/g) ?? []
  return offerOf([...fieldPaths(parse(read('values.yaml'))), ...used])
}

function offerOf(names: readonly string[]): Offer {
  return { names: () => names, has: (name) => names.some((one) => one === name || one.startsWith(`${name}.`)) }
}

function flagNames(help: string): readonly string[] {
  return [...help.matchAll(/^ {2,6}((?:-\w, )?--?[\w.-]+)/gm)].flatMap(([, names = '']) => names.split(', '))
}

function fieldPaths(value: unknown, path = ''): readonly string[] {
  if (typeof value !== 'object' || value === null) return []
  if (Array.isArray(value)) return [...new Set(value.flatMap((item) => fieldPaths(item, `${path}[]`)))]
  // The steps of an explanation have the same fields at every depth.
  return Object.entries(value).flatMap(([key, inner]) => [
    `${path}.${key}`,
    ...fieldPaths(inner, key === 'steps' ? '.steps' : `${path}.${key}`),
  ])
}
