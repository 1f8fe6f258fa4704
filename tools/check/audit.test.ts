import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'

it.each([
  ['a critical advisory for a bundled package', 200, { '@grpc/grpc-js': 'critical' }, 1, /^@grpc\/grpc-js: critical/],
  [
    'a moderate advisory, and a critical one for a test tool',
    200,
    { rxjs: 'moderate', vitest: 'critical' },
    0,
    /^1 advisories/m,
  ],
  ['a registry without an advisory service', 404, {}, 0, /^skipped: /],
])('audits with %s', async (_, status, severities, exitCode, output) => {
  const registry = createServer(async (request, response) => {
    const posted = await json(request)
    const advisories = Object.entries(severities).flatMap(([name, severity]) =>
      name in posted ? [[name, [{ severity }]]] : [],
    )
    response.writeHead(request.url === '/-/npm/v1/security/advisories/bulk' ? status : 410)
    response.end(JSON.stringify(Object.fromEntries(advisories)))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => registry.close())
  await once(registry, 'listening')
  const env = { npm_config_registry: `http://127.0.0.1:${registry.address().port}/` }
  const result = await new Promise((resolve) =>
    execFile(process.execPath, [join(import.meta.dirname, 'audit.mjs')], { env }, (error, stdout) =>
      resolve([error?.code ?? 0, stdout]),
    ),
  )
  expect(result).toEqual([exitCode, expect.stringMatching(output)])
})
