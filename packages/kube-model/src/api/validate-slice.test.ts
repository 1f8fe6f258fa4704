import { expect, it } from 'vitest'
import { specialAddressProblem } from './validate-slice.ts'

// The results are those of kube-apiserver for a Service's `externalIPs`.
it.each([
  ['0:0:0:0:0:0:0:1', 'loopback range'],
  ['0::0', 'unspecified (0::0)'],
  ['FEBF::1', 'link-local range'],
  ['ff02::1', 'link-local multicast range'],
  ['ff12::1', 'link-local multicast range'],
])('rejects the address %s: %s', (address, message) => {
  expect(specialAddressProblem(address)).toContain(message)
})

it.each(['fe8::1', 'fec0::1', 'ff05::1', 'ff2::1'])('accepts the address %s', (address) => {
  expect(specialAddressProblem(address)).toBeUndefined()
})
