import { expect, it } from 'vitest'
import { warmUp } from './warm-up.ts'

it('gets answers from the cluster, the upstream and the cache, and keeps nothing for the next run', async () => {
  for (const metrics of [await warmUp(), await warmUp()]) {
    const responses = [...metrics.matchAll(/^coredns_dns_responses_total.*rcode="(\w+)",plugin="(\w*)"} (\d+)/gm)]
    expect(responses.map((match) => match.slice(1).join(' ')).sort()).toEqual([
      'NOERROR cache 6',
      'NOERROR forward 2',
      'NOERROR kubernetes 2',
      'NXDOMAIN kubernetes 5',
    ])
  }
})
