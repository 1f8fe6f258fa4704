import { expect, it } from 'vitest'
import { clusterOptions } from './proxy-context.ts'

it.each([
  ['', '', {}],
  ['/config', 'https://api.test', { kubeconfig: '/config', server: 'https://api.test' }],
])('connects with the kubeconfig %j and --master=%s, within its rate limit', (kubeconfig, master, login) => {
  expect(clusterOptions({ qps: 5, burst: 10, kubeconfig }, master)).toEqual({ qps: 5, burst: 10, ...login })
})
