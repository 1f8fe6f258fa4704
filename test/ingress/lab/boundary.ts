// The standing test of the boundary between namespaces: whatever the tenant creates, the victim is served by its own
// backend, its next change lands, the controller stays healthy and its memory stays bounded.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createHostileObjects } from './hostile-objects.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, ingress, route } from './objects.ts'

/** The tenant has at most 17 objects at a time, each within the budget. */
const maxResidentMiB = 1024
const maxNginxMiB = 2048
const limitMs = 300_000
const requestLimitMs = 60_000

/** Runs for `seconds`, and until every annotation was used. */
export async function boundary(lab: Lab, { seed, seconds }) {
  const hostile = createHostileObjects(seed, lab.socketPath)
  lab.dns.records.set('loop.example', ['127.0.0.1']).set('silent.example', 'silent')
  const result = {
    rounds: 0,
    objects: 0,
    invalidObjects: 0,
    victimRequests: 0,
    slowestRequestMs: 0,
    slowestChangeMs: 0,
    peakMiB: 0,
    peakNginxMiB: 0,
  }
  const wrong: string[] = []
  let isOver = false
  const watching = (async () => {
    for (; !isOver; result.victimRequests++) {
      const host = ['shop.victim.test', 'menu.victim.test'][result.victimRequests % 2]
      const startMs = Date.now()
      // This process is also the API server and the backend, so a busy machine delays the answer.
      const answer = await ask({ port: 80, headers: { host }, timeout: requestLimitMs })
      result.slowestRequestMs = Math.max(result.slowestRequestMs, Date.now() - startMs)
      if (answer !== '200 victim') wrong.push(`round ${result.rounds}: ${host} answered ${answer}`)
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  })()
  try {
    for (
      const endMs = Date.now() + seconds * 1000;
      Date.now() < endMs || hostile.unusedAnnotations() > 0;
      result.rounds++
    ) {
      const objects = Array.from({ length: 6 }, hostile.next).flat()
      for (const object of objects) {
        result.objects++
        try {
          lab.apply(object)
        } catch {
          result.invalidObjects++
        }
      }
      const host = `round-${result.rounds}.victim.test`
      lab.apply(
        result.rounds % 2 ? route('victim', 'round', { hostnames: [host] }) : ingress('victim', 'round', {}, { host }),
      )
      result.slowestChangeMs = Math.max(result.slowestChangeMs, await until(() => get(host), '200 victim', limitMs))
      for (const { kind, metadata } of objects.filter((one) => one.kind === 'Ingress')) {
        const to = hostile.pick([...hostile.places, `${addresses.tenant}:8080`]).replaceAll('$', '')
        const authorization = `Basic ${btoa('/owner HTTP/1.0\r\n\r\n:')}`
        void get(`${metadata.name}.tenant.test`, '/p0', { 'x-to': to, authorization }).then((answer) => {
          if (/victim-web|Active connections/.test(answer)) wrong.push(`${kind} ${metadata.name} got ${answer}`)
        })
      }
      assert.equal(await ask({ port: 10254, path: '/healthz', timeout: limitMs }), '200 ok')
      assert.deepEqual(wrong, [])
      result.peakNginxMiB = Math.max(result.peakNginxMiB, largestNginxMiB(lab))
      assert.ok(result.peakNginxMiB < maxNginxMiB, `nginx reached ${result.peakNginxMiB} MiB in round ${result.rounds}`)
      result.peakMiB = Math.round(lab.memory('VmHWM'))
      assert.ok(
        result.peakMiB < maxResidentMiB,
        `the controller reached ${result.peakMiB} MiB in round ${result.rounds}`,
      )
    }
  } finally {
    isOver = true
    await watching
  }
  assert.deepEqual([wrong, lab.seen.sidecar], [[], []])
  return result
}

/** The resident memory of the largest of nginx's processes. */
function largestNginxMiB({ runDir }: Lab): number {
  const master = readFileSync(join(runDir, 'nginx.pid'), 'utf8').trim()
  const { stdout } = spawnSync('ps', ['-o', 'rss=', '--pid', master, '--ppid', master], { encoding: 'utf8' })
  return Math.round(Math.max(...stdout.trim().split(/\s+/).map(Number)) / 1024)
}
