import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { rangesContain, sampleInternetAddress } from '../../engine/clients/client.ts'
import { sampleAddressesForCidrs } from './clients.ts'

const hosts = Array.from({ length: 34 }, (_, i) => [`10.0.0.${i}`, `fd00::${i.toString(16)}`]).flat()
const cidr = fc
  .tuple(fc.constantFrom(...hosts.slice(0, 64)), fc.integer({ min: 0, max: 5 }))
  .map(([host, bits]) => `${host}/${(host.includes(':') ? 128 : 32) - bits}`)

it('gives one address for each combination of lists that contain any address', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(cidr, { maxLength: 3 }), { maxLength: 6 }), (lists) => {
      const signatureOf = (address: string) => lists.map((list) => rangesContain(list, address)).join()
      const samples = sampleAddressesForCidrs(lists)
      expect(samples[0]).toBe(sampleInternetAddress)
      expect(samples.map(signatureOf).sort()).toEqual([...new Set(hosts.map(signatureOf))].sort())
    }),
  )
})
