import { assumedPods } from '@kubewire/kube-model/infer'
import { expect, it } from 'vitest'
import { app, deployment, ingress, service } from '../../fixtures/objects.ts'
import { diff } from '../diff-all.ts'

/** Two workloads whose first Pods have the same assumed address, in the order in which they get it. */
function collidingNames(): string[] {
  const names = new Map()
  for (let at = 0; ; at++) {
    const [{ ipv4 }] = assumedPods([deployment(`a${at}`)])
    if (names.has(ipv4)) return [names.get(ipv4), `a${at}`].sort()
    names.set(ipv4, `a${at}`)
  }
}

it('a new Pod that displaces the assumed address of another changes only its own Service', () => {
  const [first, second] = collidingNames()
  const before = [service(first), ...app(second), ingress('x', [`/ Prefix ${second}`])]
  const subjects = diff(before, [...before, deployment(first)]).changes.map(({ subject }) => subject)
  expect([...new Set(subjects)]).toEqual([`Service default/${first}`])
})
