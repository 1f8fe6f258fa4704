import { snapshotOf } from '@kubewire/kube-model'
import { gateway, gatewayObject } from '@kubewire/kube-model/testing'
import { expect, it } from 'vitest'
import { translateCluster } from '../../translate-cluster.ts'
import { renderSharedRouter } from './gateway-headers.ts'

const objects = [gatewayObject('GatewayClass', 'kubewire', { controllerName: 'a/b' }), gateway('shop/edge')]
const { value: model } = translateCluster(snapshotOf(objects), { gateway: { controllerName: 'a/b' } })

it.each([
  [{}, 'true,true'],
  [{ 'enable-underscores-in-headers': true }, 'false,true'],
  [{ 'ignore-invalid-headers': false }, 'false,true'],
  [{ 'server-snippet': 'if ($http_x_internal = "") { return 403; }' }, 'false,true'],
  [{ 'location-snippet': 'more_set_input_headers "X-A: 1" "X-B: 2";' }, 'false,true'],
  [{ 'large-client-header-buffers': '4 16k' }, 'true,false'],
  [{ 'client-header-buffer-size': '64k' }, 'true,false'],
  [{ 'http-snippet': 'server { listen 80; server_name a.test; }' }, 'false,false'],
])('with %j, the shared address additionally accepts (underscores, long header lines): %s', (settings, admitted) => {
  const { head, router } = renderSharedRouter({ ...model, settings: { ...model.settings, ...settings } })
  expect([router.code, head.length]).toEqual([`kubewire.route_shared(${admitted})`, admitted.split('true').length - 1])
})
