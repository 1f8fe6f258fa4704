import { expect, it } from 'vitest'
import { locationLines, renderShop } from '../../testing/shop.ts'

const raised = { 'proxy-buffer-size': '16k', 'proxy-read-timeout': '300' }
const lowered = { 'proxy-buffer-size': '2k', 'proxy-read-timeout': '5' }

it.each([
  ['GRPC', raised, {}, ['grpc_buffer_size 16k', 'client_body_timeout 300s']],
  ['GRPC', {}, raised, ['grpc_buffer_size 16k', 'client_body_timeout 300s']],
  ['GRPC', lowered, {}, []],
  ['GRPC', raised, { 'grpc-buffer-size-kb': '64', 'client-body-timeout': '600' }, []],
  ['GRPC', raised, { 'client-body-timeout': '10' }, ['grpc_buffer_size 16k']],
  ['GRPC', raised, { 'server-snippet': 'client_body_timeout 1h;' }, ['grpc_buffer_size 16k']],
  ['FCGI', { ...raised, 'proxy-send-timeout': '90' }, {}, ['fastcgi_send_timeout 90s', 'fastcgi_read_timeout 300s']],
  ['FCGI', lowered, {}, []],
  ['HTTP', raised, {}, []],
])('%s with the annotations %j and the ConfigMap %j gets %j', (protocol, annotations, configMap, expected) => {
  const lines = locationLines(renderShop({ annotations: { 'backend-protocol': protocol, ...annotations }, configMap }))
  expect(lines.filter((line) => /^(?:grpc_buffer_size|(?:client_body|fastcgi_\w+)_timeout) /.test(line))).toEqual(
    expected,
  )
})
