// The CI workflow that `init --ci` generates must fail for an edit that starts or stops a connection, and pass for a
// harmless edit. The test changes one reference of a working cluster at a time, and `explain` on the whole cluster says
// whether a connection changed.
//
// As in real repositories, the files may lack some kinds of object, such as the Gateways. Directories may also be
// added, renamed or removed after `init`. `pnpm test:properties` sets KUBEWIRE_SEED, and KUBEWIRE_MUTATIONS is the
// number of edits per category and seed.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Seeded } from '../differential/seeded.ts'
import { forSeeds } from './for-seeds.ts'
import { generateWorkflow, writeFiles } from './workflow/generated-workflow.ts'
import { kubectlScript, type Layout, layouts, printManifests, withDeployingFiles } from './workflow/layouts.ts'
import { harmlessMutations, referenceMutations } from './workflow/mutations.ts'
import { createOracle } from './workflow/oracle.ts'
import { absentKinds, application, seededCluster } from './workflow/seeded-cluster.ts'

const perCategory = Number(process.env['KUBEWIRE_MUTATIONS'] ?? 2)

function sample(mutations, random: Seeded) {
  return [...Map.groupBy(mutations, ({ category }) => category).values()].flatMap((group) =>
    group
      .map((mutation) => ({ mutation, order: random.next() }))
      .sort((a, b) => a.order - b.order)
      .slice(0, perCategory)
      .map(({ mutation }) => mutation),
  )
}

/** Returns the manifests at the time of `init`. One directory is yet to be added, one to be renamed and one to be removed. */
function earlierFiles(files: Record<string, string>, layout: Layout, random: Seeded): Record<string, string> {
  const directories = [...new Set(Object.keys(files).map(dirname))]
  if (directories.length === 1) return files
  const added = random.pick(directories)
  const renamed = random.pick(directories.filter((directory) => directory !== added))
  const kept = Object.entries(files)
    .filter(([path]) => dirname(path) !== added)
    .map(([path, text]) => [path.replace(`${renamed}/`, `${renamed.replace(/(?:\/base)?$/, '-old$&')}/`), text])
  const removed = application(random, 'legacy/forum', 80)
  return { ...Object.fromEntries(kept), ...printManifests(layout, removed, removed.map(layout.fileOf)) }
}

/** Returns a line for each edit that the workflow judges wrongly. */
async function findWrongResults(root: string, layout: Layout, absent, random: Seeded): Promise<readonly string[]> {
  const objects = seededCluster(random)
  const isAbsent = ({ kind }): boolean => absent.includes(kind)
  const paths = objects.map((one) => (isAbsent(one) ? undefined : layout.fileOf(one)))
  const files = printManifests(layout, objects, paths)
  const hasHistory = random.chance(0.5)
  const firstFiles = hasHistory ? earlierFiles(files, layout, random) : files
  writeFiles(join(root, 'old'), withDeployingFiles(layout, firstFiles))
  const workflow = await generateWorkflow(root)
  if (absent.length === 0 && !hasHistory) expect(workflow.commands).toEqual(['lint', 'test', 'diff'])
  const addedSources = Object.keys(files).flatMap((file) => (file in firstFiles ? [] : (layout.sourceOf?.(file) ?? [])))
  const failure = hasHistory
    ? await workflow.acceptAndMerge('k8s', withDeployingFiles(layout, files), addedSources)
    : undefined
  if (failure !== undefined) return [`the workflow fails for accepted directories: ${failure}`]
  const oracle = await createOracle(objects)
  expect(oracle.workingUrls).toEqual(
    expect.arrayContaining(
      ['shop.example.org/admin', 'blog.example.net/shop', 'drafts.example.net/'].map((url) => `https://${url}`),
    ),
  )

  const wrong = []
  // A Gateway that is not in the files may admit routes by any label of their Namespace.
  const mayBeSelected = ({ kind }): boolean => kind === 'Namespace' && absent.includes('Gateway')
  const harmless = harmlessMutations(objects).filter(({ index }) => paths[index] && !mayBeSelected(objects[index]))
  const mutations = [...referenceMutations(objects, random, isAbsent), ...harmless]
  for (const { title, category, index, object } of sample(mutations, random)) {
    const mutated = objects.with(index, object)
    const failure = await workflow.findFailure(paths[index], printManifests(layout, mutated, paths)[paths[index]] ?? '')
    if (category === 'harmless') {
      if (failure !== undefined) wrong.push(`${title}: the workflow fails: ${failure}`)
    } else if (failure === undefined) {
      const connection = await oracle.findChangedConnection(mutated.filter(Boolean))
      if (connection !== undefined) wrong.push(`${title}: the workflow passes, but ${connection}`)
    }
  }
  return wrong
}

const allLayouts = Object.entries(layouts)

it.each(allLayouts)(
  'the workflow fails if a connection changes, and passes for a harmless edit: %s',
  (name, layout) => {
    const bin = mkdtempSync(join(tmpdir(), 'kwtest-kubectl-'))
    onTestFinished(() => rmSync(bin, { recursive: true }))
    writeFileSync(join(bin, 'kubectl'), kubectlScript, { mode: 0o755 })
    vi.stubEnv('PATH', `${bin}${delimiter}${process.env['PATH']}`)
    return forSeeds(async (random, seed) => {
      if (allLayouts[seed % allLayouts.length][0] !== name) return
      const root = mkdtempSync(join(tmpdir(), 'kwtest-mutations-'))
      const absent = absentKinds[seed % absentKinds.length]
      try {
        expect(await findWrongResults(root, layout, absent, random), name).toEqual([])
      } finally {
        rmSync(root, { recursive: true })
      }
    }, allLayouts.length)
  },
)
