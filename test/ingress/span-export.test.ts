// Exports spans to a collector that `OTEL_EXPORTER_OTLP_ENDPOINT` names, over TLS.

import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { keyPair } from '../harness/cluster-pki.ts'
import { bundleDaemon } from '../harness/daemon.ts'

it.each([
  ['exports to a collector at an IP address that its certificate lists', 'server', 'exported 1'],
  ['rejects a collector at an IP address that its certificate lacks', 'commonName', "not in the cert's list"],
] as const)('%s', async (_, certificate, expected) => {
  const collector = createSecureServer(keyPair(certificate)).listen(0, '127.0.0.1')
  collector.on('stream', (stream) => {
    stream.resume().respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(Buffer.alloc(5))
  })
  await once(collector, 'listening')
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-spans-'))
  onTestFinished(() => {
    collector.close()
    rmSync(directory, { recursive: true })
  })
  writeFileSync(join(directory, 'ca'), keyPair('root').cert + keyPair('ca').cert)
  const env = {
    OTEL_EXPORTER_OTLP_CERTIFICATE: join(directory, 'ca'),
    OTEL_EXPORTER_OTLP_ENDPOINT: `https://127.0.0.1:${(collector.address() as AddressInfo).port}`,
  }
  const child = await bundleDaemon('test/ingress/span-export-child.ts')
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [child], { env })
  expect(stdout + stderr).toContain(expected)
})
