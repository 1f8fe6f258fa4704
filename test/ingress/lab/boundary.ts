// The standing test of the boundary between namespaces: whatever the tenant creates, the victim is served as
// before, its next change lands, the controller stays healthy and its memory stays bounded.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createHostileObjects } from './hostile-objects.ts'
import { ask, get, type Lab, until } from './lab.ts'
import { addresses, ingress, route } from './objects.ts'
import { victimChecks } from './victim.ts'

/** The tenant has at most 17 objects at a time, each within the budget. */
const maxResidentMiB = 1024
const maxNginxMiB = 2048
const limitMs = 20_000
const requestLimitMs = 5000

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
  const checks = Object.entries(victimChecks(lab))
  for (const [, [read, right]] of checks) await until(read, right, 60_000)
  const wrong: string[] = []
  let isOver = false
  let reading = Promise.resolve('')
  const watching = (async () => {
    for (; !isOver; result.victimRequests++) {
      const [name, [read, right]] = checks[result.victimRequests % checks.length]
      // Only waiting counts: this process also makes the tenant's objects and is the API server.
      const start = performance.eventLoopUtilization()
      reading = read()
      const answer = await reading
      const tookMs = Math.round(performance.eventLoopUtilization(start).idle)
      result.slowestRequestMs = Math.max(result.slowestRequestMs, tookMs)
      if (answer !== right || tookMs > requestLimitMs)
        wrong.push(`round ${result.rounds}: ${name} gave ${answer} after ${tookMs} ms`)
      await new Promise((resolve) => setTimeout(resolve, 20))
    }
  })()
  try {
    for (
      const endMs = Date.now() + seconds * 1000;
      Date.now() < endMs || hostile.unusedAnnotations() > 0;
      result.rounds++
    ) {
      // Making objects blocks this process for seconds, which must not fall between a connection and its request.
      await reading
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
