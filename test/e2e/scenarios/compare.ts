// The first section of the guides for CoreDNS and kube-proxy, against the original programs. A difference fails the step.

import { useAddons } from '../addons.ts'
import { followGuide } from '../guide.ts'
import type { Scenario } from './scenario.ts'

const heading = 'Compare with what runs today'

export const compare: Scenario = {
  name: 'guide: compare with CoreDNS, and with kube-proxy in both modes',
  addons: 'originals',
  async run(shell) {
    await followGuide(shell, 'coredns')(heading)
    await followGuide(shell, 'kube-proxy')(heading)
    await useAddons(shell, { images: 'originals', mode: 'nftables' })
    await followGuide(shell, 'kube-proxy')(heading)
  },
}
