// Mutates a working cluster, and checks the workflow of `init --ci` against `explain`. `pnpm properties` sets
// KUBEWIRE_SEED, and KUBEWIRE_MUTATIONS is the number of edits per category and seed.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { groupBy } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import type { Seeded } from '../differential/seeded.ts'
import { forSeeds } from './for-seeds.ts'
import { generateWorkflow, writeFiles } from './workflow/generated-workflow.ts'
import { harmlessMutations, referenceMutations } from './workflow/mutations.ts'
import { createOracle } from './workflow/oracle.ts'
import { absentKinds, application, layouts, seededCluster } from './workflow/seeded-cluster.ts'

const perCategory = Number(process.env['KUBEWIRE_MUTATIONS'] ?? 2)

function sample(mutations, random: Seeded) {
  return [...groupBy(mutations, ({ category }) => category).values()].flatMap((group) =>
    group
      .map((mutation) => ({ mutation, order: random.next() }))
      .sort((a, b) => a.order - b.order)
      .slice(0, perCategory)
      .map(({ mutation }) => mutation),
  )
}

const printFiles = (objects, paths: readonly (string | undefined)[]): Record<string, string> =>
  Object.fromEntries(
    [...groupBy([...objects.keys()], (index) => objects[index] && paths[index])].flatMap(([path, indices]) =>
      path ? [[path, indices.map((index) => `---\n${JSON.stringify(objects[index])}\n`).join('')]] : [],
    ),
  )

/** Returns the files at the time of `init`. One directory is yet to be added, one to be renamed and one to be removed. */
function earlierFiles(files: Record<string, string>, fileOf, random: Seeded): Record<string, string> {
  const directories = [...new Set(Object.keys(files).map(dirname))]
  if (directories.length === 1) return files
  const added = random.pick(directories)
  const renamed = random.pick(directories.filter((directory) => directory !== added))
  const kept = Object.entries(files)
    .filter(([path]) => dirname(path) !== added)
    .map(([path, text]) => [path.replace(`${renamed}/`, `${renamed}-old/`), text])
  const removed = application(random, 'legacy/forum', 80)
  return { ...Object.fromEntries(kept), ...printFiles(removed, removed.map(fileOf)) }
}

/** Returns a line for each edit that the workflow judges wrongly. */
async function findWrongResults(root: string, fileOf, absent, random: Seeded): Promise<readonly string[]> {
  const objects = seededCluster(random)
  const isAbsent = ({ kind }): boolean => absent.includes(kind)
  const paths = objects.map((one) => (isAbsent(one) ? undefined : fileOf(one)))
  const files = printFiles(objects, paths)
  const hasHistory = random.chance(0.5)
  writeFiles(join(root, 'old'), hasHistory ? earlierFiles(files, fileOf, random) : files)
  const workflow = await generateWorkflow(root)
  if (absent.length === 0 && !hasHistory) expect(workflow.commands).toEqual(['lint', 'test', 'diff'])
  const failure = hasHistory ? await workflow.acceptAndMerge('k8s', files) : undefined
  if (failure !== undefined) return [`the workflow fails for accepted directories: ${failure}`]
  const oracle = await createOracle(objects)
  expect(oracle.workingUrls).toEqual(
    expect.arrayContaining(
      ['shop.example.org/admin', 'blog.example.net/shop', 'drafts.example.net/'].map((url) => `https://${url}`),
    ),
  )

  const wrong = []
  const harmless = harmlessMutations(objects).filter(({ index }) => paths[index] !== undefined)
  const mutations = [...referenceMutations(objects, random, isAbsent), ...harmless]
  for (const { title, category, index, object } of sample(mutations, random)) {
    const mutated = objects.with(index, object)
    const failure = await workflow.findFailure(paths[index], printFiles(mutated, paths)[paths[index]] ?? '')
    if (category === 'harmless') {
      if (failure !== undefined) wrong.push(`${title}: the workflow fails: ${failure}`)
    } else if (failure === undefined) {
      const connection = await oracle.findChangedConnection(mutated.filter(Boolean))
      if (connection !== undefined) wrong.push(`${title}: the workflow passes, but ${connection}`)
    }
  }
  return wrong
}

const fileOfByLayout = Object.values(layouts)

it('the workflow fails if a connection starts or stops reaching, and passes for a harmless edit', () =>
  forSeeds(async (random, seed) => {
    const root = mkdtempSync(join(tmpdir(), 'kwtest-mutations-'))
    const [fileOf, absent] = [fileOfByLayout[seed % fileOfByLayout.length], absentKinds[seed % absentKinds.length]]
    try {
      expect(await findWrongResults(root, fileOf, absent, random)).toEqual([])
    } finally {
      rmSync(root, { recursive: true })
    }
  }, fileOfByLayout.length))
