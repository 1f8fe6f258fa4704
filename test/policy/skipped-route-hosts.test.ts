// `diff` skips the hosts of unchanged routes. An added ServiceAccount makes it compare all, and must change no report.

import { diff } from '@kubewire/analysis'
import { toInput } from '@kubewire/analysis/internal'
import { expect, it } from 'vitest'
import { forSeeds } from './for-seeds.ts'
import { harmlessMutations, referenceMutations } from './workflow/mutations.ts'
import { seededCluster } from './workflow/seeded-cluster.ts'

const unused = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'unused', namespace: 'unused' } }
const hostnames = [undefined, ['*.example.net'], ['blog.example.net'], ['other.example.net'], ['shop.example.org']]

function hostnameMutations(objects) {
  return objects.flatMap((object, index) =>
    (object.kind === 'HTTPRoute' ? hostnames : []).map((names) => ({
      title: `${object.metadata.name} gets the hostnames ${names}`,
      index,
      object: { ...object, spec: { ...object.spec, hostnames: names } },
    })),
  )
}

it('gives the same report with and without skipping', () =>
  forSeeds(async (random) => {
    const cluster = seededCluster(random)
    const objects = random.chance(0.3) ? cluster.filter(({ kind }) => kind !== 'Gateway') : cluster
    const all = [...referenceMutations(objects, random), ...harmlessMutations(objects), ...hostnameMutations(objects)]
    const maySkip = all.filter(({ index }) => /Route|Deployment/.test(objects[index].kind))
    const before = toInput(objects)
    for (const { title, index, object } of Array.from({ length: 8 }, () => random.pick(maySkip))) {
      const after = objects.with(index, object).filter(Boolean)
      expect(diff(before, toInput(after)), title).toEqual(diff(before, toInput([...after, unused])))
    }
  }, 2))

it('gives the report of fresh objects after an object is edited in place', () =>
  forSeeds(async (random) => {
    const before = seededCluster(random)
    const after = structuredClone(before)
    const edits = referenceMutations(before, random).filter(({ object }) => object !== undefined)
    const { index } = random.pick(edits)
    for (const { title, object } of edits.filter((one) => one.index === index).slice(0, 3)) {
      Object.assign(after[index], structuredClone(object))
      expect(diff(before, after), title).toEqual(diff(structuredClone(before), structuredClone(after)))
    }
  }, 1))
