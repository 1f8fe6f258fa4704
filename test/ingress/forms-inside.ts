// Runs inside a network namespace: serves the same seeded clusters in each form, and writes the responses to a file.

import '../../tools/test/reduce-overhead.ts'
import { writeFileSync } from 'node:fs'
import type { IngressCase, KeyPair } from '@kubewire/nginx-gen/cases'
import { makeCertificates } from '../conformance/ingress/certificates.ts'
import { sendRequest } from '../conformance/ingress/client.ts'
import { createScene } from '../conformance/ingress/scene.ts'
import { formsWorld } from './forms-world.ts'
import { serviceAt, tlsSecret } from './sites.ts'

const [controllerFile = '', output = '', ...seeds] = process.argv.slice(2)
const certificates = await makeCertificates([{ name: 'pair', cn: 'client', ca: true }])
const pair = certificates.get('pair') as KeyPair
const cluster: IngressCase = {
  flags: ['--enable-annotation-validation=false', '--reload-drain=0s'],
  configMap: {},
  backends: [
    { name: 'web', address: '10.244.1.5', port: 8080 },
    { name: 'pages', address: '10.244.1.6', port: 8080 },
    { name: 'gate', address: '10.244.9.9', port: 8080, role: 'gate' },
  ],
  cluster: [...serviceAt('web', '10.244.1.5'), ...serviceAt('pages', '10.244.1.6'), tlsSecret('pair', pair)],
}

const responses: Record<string, object[]> = {}
for (const seed of seeds.map(Number)) {
  const { apply, configMap, requests } = formsWorld(seed)
  for (const form of ['data', 'static', 'unhoisted']) {
    // Any snippet turns hoisting off.
    const settings = form === 'unhoisted' ? { 'http-snippet': '# none', ...configMap } : configMap
    const data = { ...cluster, configMap: settings, cluster: [...(cluster.cluster ?? []), ...apply] }
    const scene = await createScene(data, {
      controllerFile,
      webhookPair: pair,
      routes: form === 'data' ? 'data' : 'static',
    })
    responses[form] ??= []
    for (const request of requests) {
      const {
        status,
        body,
        headers: { date: _, ...headers },
      } = await sendRequest(request, { httpPort: 80, httpsPort: 443, certificates, jars: new Map() })
      responses[form].push({ seed, request, status, headers, body: body.startsWith('{') ? JSON.parse(body) : body })
    }
    await scene.close()
  }
}
writeFileSync(output, JSON.stringify(responses))
