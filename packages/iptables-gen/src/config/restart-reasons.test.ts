import type { Node } from '@kubewire/kube-model'
import { node } from '@kubewire/kube-model/testing'
import { describe, expect, it } from 'vitest'
import { captureNodeState, nodeRestartReason } from './restart-reasons.ts'

const here = node('edge-1', ['192.0.2.11'], { 'topology.kubernetes.io/zone': 'a' })
const withCidrs = (podCIDRs: readonly string[]): Node => ({ ...here, spec: { podCIDRs } })

describe('a proxy that watches its Node', () => {
  it.each([
    ['keeps running when the Node is unchanged', here, here, undefined],
    [
      'keeps running when the zone label changes',
      here,
      node('edge-1', ['192.0.2.11'], { 'topology.kubernetes.io/zone': 'b' }),
      undefined,
    ],
    ['restarts when the node IP changes', here, node('edge-1', ['192.0.2.12']), 'node-ips-changed'],
    [
      'restarts when the Node gains an IPv6 address',
      here,
      node('edge-1', ['192.0.2.11', '2001:db8::11']),
      'node-ips-changed',
    ],
    ['restarts when a Node without addresses gets one', node('edge-1', []), here, 'node-ips-changed'],
    ['restarts when the Node is created after startup', undefined, here, 'node-ips-changed'],
    ['keeps running while the Node still does not exist', undefined, undefined, undefined],
    ['restarts when the Node is deleted', here, undefined, 'node-deleted'],
    ['restarts when the Pod CIDRs change', withCidrs(['10.1.0.0/24']), withCidrs(['10.2.0.0/24']), 'pod-cidrs-changed'],
  ] as const)('%s', (_what, before, after, wanted) =>
    expect(nodeRestartReason(captureNodeState(before), after, true)).toBe(wanted),
  )

  it('keeps running when the Pod CIDRs change but are not used', () => {
    expect(
      nodeRestartReason(captureNodeState(withCidrs(['10.1.0.0/24'])), withCidrs(['10.2.0.0/24']), false),
    ).toBeUndefined()
  })
})
