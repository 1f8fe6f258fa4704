import { WatchError } from '@kubewire/informer'
import { expect, it } from 'vitest'
import { createServiceSource } from './service-source.ts'

const selector = 'spec.clusterIP!=None'

it.each([
  ['keeps the clusterIP field selector if the server accepts it', undefined, [selector, selector]],
  ['drops the clusterIP field selector after a 400', 400, [selector, undefined, undefined]],
  ['keeps the clusterIP field selector after a 503', 503, [selector, selector]],
])('the Service source %s', async (_name, code, expected) => {
  const asked = []
  const source = createServiceSource({
    source: (_resource, { fieldSelector, labelSelector }) => {
      expect(labelSelector).toBe('!service.kubernetes.io/service-proxy-name')
      const call = async () => {
        asked.push(fieldSelector)
        if (code && fieldSelector) throw new WatchError({ code: 'INF_SERVER', message: '', status: { code } })
      }
      return { list: call, watch: call }
    },
  })
  await source.list({}).catch(() => {})
  await source.watch({}).catch(() => {})
  expect(asked).toEqual(expected)
})
