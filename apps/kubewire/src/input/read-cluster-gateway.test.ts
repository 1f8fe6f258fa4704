// Gateway API objects of a running cluster.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { keyOf } from '@kubewire/kube-model'
import { gateway, httpRoute, service } from '@kubewire/kube-model/testing'
import { createMiniApiServer } from '@kubewire/mini-apiserver'
import { expect, it } from 'vitest'
import { installGatewayApi } from '../up/gateway-api.ts'
import { readClusterInput } from './read-cluster.ts'

it("reads what the routes of one namespace need from others, but not the others' routes", async ({
  onTestFinished,
}) => {
  const server = await createMiniApiServer({ isPlainHttp: true })
  const kubeconfig = join(mkdtempSync(join(tmpdir(), 'kubewire-gateway-')), 'kubeconfig')
  onTestFinished(() => server.close().then(() => rmSync(dirname(kubeconfig), { recursive: true })))
  writeFileSync(kubeconfig, server.kubeconfig())
  installGatewayApi(server)
  const route = httpRoute('shop/web', [{ backendRefs: [{ namespace: 'data', name: 'tea', port: 80 }] }], {
    parentRefs: [{ namespace: 'infra', name: 'edge' }],
  })
  server.apply(gateway('infra/edge'), httpRoute('infra/other', []), service('data/tea'), route)
  const { objects } = await readClusterInput({ kubeconfig, context: '', namespace: 'shop', selector: '' }, {} as never)
  expect(
    objects
      .filter(({ metadata }) => metadata?.namespace)
      .map(keyOf)
      .sort(),
  ).toEqual(['data/tea', 'infra/edge', 'shop/web'])
})
