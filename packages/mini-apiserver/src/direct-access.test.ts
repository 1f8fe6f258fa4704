import { expect, it } from 'vitest'
import { createMiniApiServer } from './index.ts'

it('names the version in which a kind is served', async () => {
  const api = await createMiniApiServer({ isPlainHttp: true })
  const old = { apiVersion: 'networking.k8s.io/v1beta1', kind: 'Ingress', metadata: { name: 'old' } }
  expect(() => api.apply(old)).toThrow('is served here (use version v1)')
  await api.close()
})
