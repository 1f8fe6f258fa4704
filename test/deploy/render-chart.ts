// Renders a chart with the real helm, and finds things in the result.

import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { expect } from 'vitest'
import { parseAllDocuments } from 'yaml'

export const root = resolve(import.meta.dirname, '../..')

export const hasHelm = ['helm', 'kubectl'].every((program) => spawnSync(program, ['--help']).status === 0)
if (!hasHelm) console.log('skipped: the chart tests need helm and kubectl')

export type Json = Readonly<Record<string, unknown>>

export interface Manifest extends Json {
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace?: string }
}

/** Every object that a chart renders with these values. */
export function render(chart: string, values: Json = {}): readonly Manifest[] {
  const args = ['template', 'demo', join(root, 'deploy', chart, 'chart'), '--kube-version', '1.37.0']
  const run = spawnSync('helm', [...args, '--namespace', 'shop', '-f', '-'], {
    input: JSON.stringify(values),
    encoding: 'utf8',
  })
  if (run.status !== 0) throw new Error(run.stderr)
  expect(parseManifests(run.stdout, chart).problems).toEqual([])
  return parseAllDocuments(run.stdout)
    .map((document) => document.toJS() as Manifest | null)
    .filter((object) => object !== null)
}

/** The one object of a kind, and of a name when several are there. */
export function one(objects: readonly Manifest[], kind: string, name?: string): Manifest {
  const found = objects.filter(
    (object) => object.kind === kind && (name ?? object.metadata.name) === object.metadata.name,
  )
  expect(found.map((object) => object.metadata.name)).toHaveLength(1)
  return found[0] as Manifest
}

/** The value at a path, `spec.template.spec.containers.0.args`. */
export function at(object: unknown, path: string): unknown {
  return path.split('.').reduce<unknown>((value, key) => (value as Json | undefined)?.[key], object)
}
