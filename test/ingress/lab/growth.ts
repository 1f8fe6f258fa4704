// Churn with ever-new names: Services, hosts, paths, Ingresses and routes come and go, and each gets a request.

import { setTimeout as sleep } from 'node:timers/promises'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, ingress, route, service, times } from './objects.ts'

const alive = 20
const samplesPerRun = 60
/** An informer remembers 4,096 deletions. At the pace of the run, its table would grow for 100 minutes. */
const warmUp = { batches: 42, namesPerBatch: 100 }

/** One sample for each sixtieth of the run. The controller must have loaded test/soak/heap-probe.ts. */
export async function growth(lab: Lab, { seconds }) {
  await fillBoundedTables(lab)
  const samples = []
  const generations = []
  const startMs = Date.now()
  for (let count = 0; samples.length < samplesPerRun; count++) {
    const name = `s${count}`
    const host = `${name}.tenant.test`
    const backends = service('tenant', name, [addresses.tenant])
    // Every third change gives an Ingress that stays a new Service and path.
    const owner = [
      ingress('tenant', name, {}, { service: name }),
      route('tenant', name, { rules: [{ backendRefs: [{ name, port: 80 }] }] }),
      ingress('tenant', 'stays', {}, { host, service: name, paths: [`/${name}`] }),
    ][count % 3]
    lab.apply(...backends, owner)
    await until(() => get(host, `/${name}`), '200 tenant', 90_000)
    generations.push(count % 3 === 2 ? backends : [owner, ...backends])
    if (generations.length > alive) lab.remove(...generations.shift())
    await sleep(Math.max(0, startMs + count * 500 - Date.now()))
    if (Date.now() - startMs < ((samples.length + 1) * seconds * 1000) / samplesPerRun) continue
    deleteEvents(lab)
    samples.push({
      names: count + 1,
      luaHeapMiB: Number(await lab.control('/lua-heap?traces=flush')) / 2 ** 20,
      series: (await lab.health('/metrics')).split('\n').filter((line) => /^\w/.test(line)).length,
      heapMiB: Number((await ask({ socketPath: `\0heap-probe-${lab.controller.pid}` })).slice(4)) / 2 ** 20,
      residentMiB: lab.memory(),
    })
  }
  return samples
}

/** Creates and deletes objects of each kind in bulk, so that tables with a size limit reach it before the first sample. */
async function fillBoundedTables(lab: Lab) {
  for (let batch = 0; batch < warmUp.batches; batch++) {
    const names = times(warmUp.namesPerBatch, (at) => `w${batch}-${at}`)
    const objects = names.flatMap((name) => [
      ...service('tenant', name, [addresses.tenant]),
      ingress('tenant', name, {}, { service: name }),
      route('tenant', `${name}-route`, { rules: [{ backendRefs: [{ name, port: 80 }] }] }),
    ])
    lab.apply(...objects)
    for (const name of [names.at(-1), `${names.at(-1)}-route`])
      await until(() => get(`${name}.tenant.test`), '200 tenant', 90_000)
    lab.remove(...objects.toReversed())
    deleteEvents(lab)
  }
}

function deleteEvents(lab: Lab) {
  for (const event of lab.api.list('Event')) lab.remove({ ...event, kind: 'Event' })
}
