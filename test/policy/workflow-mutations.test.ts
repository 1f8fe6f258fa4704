// Mutates a working cluster, and checks the workflow of `init --ci` against `explain`. `pnpm properties` sets
// KUBEWIRE_SEED, and KUBEWIRE_MUTATIONS is the number of edits per category and seed.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { groupBy } from '@kubewire/kube-model'
import { expect, it } from 'vitest'
import type { Seeded } from '../differential/seeded.ts'
import { forSeeds } from './for-seeds.ts'
import { generateWorkflow, writeFiles } from './workflow/generated-workflow.ts'
import { harmlessMutations, referenceMutations } from './workflow/mutations.ts'
import { createOracle } from './workflow/oracle.ts'
import { layouts, seededCluster } from './workflow/seeded-cluster.ts'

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

/** Returns a line for each edit that the workflow judges wrongly. */
async function findWrongResults(root: string, fileOf, random: Seeded): Promise<readonly string[]> {
  const objects = seededCluster(random)
  const paths = objects.map(fileOf)
  const print = (path: string, content): string =>
    content.flatMap((one, index) => (one && paths[index] === path ? `---\n${JSON.stringify(one)}\n` : [])).join('')
  writeFiles(join(root, 'old'), Object.fromEntries(paths.map((path) => [path, print(path, objects)])))
  const workflow = await generateWorkflow(root)
  const oracle = await createOracle(objects)
  expect(workflow.commands).toEqual(['lint', 'test', 'diff'])
  expect(oracle.workingUrls).toEqual(
    expect.arrayContaining(
      ['shop.example.org/admin', 'blog.example.net/shop', 'drafts.example.net/'].map((url) => `https://${url}`),
    ),
  )

  const wrong = []
  const mutations = [...referenceMutations(objects, random), ...harmlessMutations(objects)]
  for (const { title, category, index, object } of sample(mutations, random)) {
    const mutated = objects.with(index, object)
    const failure = await workflow.findFailure(paths[index], print(paths[index], mutated))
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

it('the workflow fails if a connection starts or stops reaching, and passes for a new image or replica count', () =>
  forSeeds(async (random, seed) => {
    const root = mkdtempSync(join(tmpdir(), 'kwtest-mutations-'))
    try {
      expect(await findWrongResults(root, fileOfByLayout[seed % fileOfByLayout.length], random)).toEqual([])
    } finally {
      rmSync(root, { recursive: true })
    }
  }, fileOfByLayout.length))
