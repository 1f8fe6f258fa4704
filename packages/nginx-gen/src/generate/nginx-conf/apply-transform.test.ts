import { describe, expect, it } from 'vitest'
import { locationLines, renderShop } from '../../fixtures/shop.ts'
import { directive, raw } from '../../language/syntax/node.ts'
import { at, inHttp, inServer } from '../../read/model/placed-output.ts'
import { applyTransform } from './apply-transform.ts'

function withTransform(annotations, level, added) {
  const visit = (node) => {
    if (node.kind !== 'block') return { ...node }
    return { ...node, children: [...node.children.map(visit), ...(node.name === level ? [added] : [])] }
  }
  const built = renderShop({ annotations, options: { hasExtension: true } })
  const transform = (tree) => [directive('include', 'modules.conf'), ...tree.map(visit)]
  return { ...built, tree: applyTransform({ transform }, built.tree, built.translation.value) }
}

function withFamily(annotations, level, added) {
  const output = { http: inHttp(added), server: inServer(added), location: at('pass', added) }[level]
  const family = { name: 'own', annotations: [], resolve: () => true, render: () => [output] }
  return renderShop({ annotations, options: { extraFamilies: [family] } })
}

describe.each([
  ['a transform', withTransform],
  ['a family', withFamily],
])('%s', (_, render) => {
  it.each([
    ['location', directive('grpc_next_upstream_tries', 9), 'grpc_next_upstream_tries', ['9']],
    ['location', raw('grpc_next_upstream_tries 9;'), 'grpc_next_upstream_tries', ['9']],
    ['location', raw('grpc_socket_keepalive on;'), 'grpc_next_upstream_tries', ['3']],
    ['http', raw('grpc_next_upstream_tries 9;'), 'grpc_next_upstream_tries', []],
    ['server', raw('location /other { grpc_next_upstream_tries 9; }'), 'grpc_next_upstream_tries', ['3']],
    ['location', raw('client_body_timeout 1h;'), 'client_body_timeout', ['1h']],
    ['location', raw('fastcgi_busy_buffers_size 8k;'), 'fastcgi_buffer_size', []],
    ['location', raw('location /nested { fastcgi_buffers 4 4k; }'), 'fastcgi_buffer_size', []],
    ['server', raw('fastcgi_buffers 8 64k;'), 'fastcgi_buffer_size', []],
    ['server', raw('fastcgi_buffering off;'), 'fastcgi_buffer_size', ['16k']],
    ['location', raw('include own.conf;'), 'fastcgi_connect_timeout', []],
    ['location', raw('include fastcgi_params;'), 'fastcgi_connect_timeout', ['5s']],
    ['http', raw('include own.conf;'), 'fastcgi_read_timeout', ['300s']],
    ['http', raw('fastcgi_read_timeout 90s;'), 'fastcgi_read_timeout', ['300s']],
  ])('that extends %s with %j leaves %s %j in the location', (level, added, name, values) => {
    const protocol = name.startsWith('fastcgi') ? 'FCGI' : 'GRPC'
    const annotations = { 'backend-protocol': protocol, 'proxy-buffer-size': '16k', 'proxy-read-timeout': '300' }
    const lines = locationLines(render(annotations, level, added))
    expect(lines.filter((line) => line.startsWith(`${name} `))).toEqual(values.map((value) => `${name} ${value}`))
  })
})
