import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runCli } from '../run-cli.ts'

const directory = mkdtempSync(join(tmpdir(), 'kubewire-'))
afterAll(() => rmSync(directory, { recursive: true }))
const text = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\nmode: ipvs\n'
const configMap = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'kube-proxy' },
  data: { 'config.conf': text },
}
writeFileSync(join(directory, 'config.conf'), text)
writeFileSync(join(directory, 'map.json'), JSON.stringify(configMap))

it.each([
  ['audit -f DIR/config.conf', 0, /^# Leaving IPVS mode.*nodePortAddresses/s],
  ['audit -f DIR/map.json --proxy-mode-override iptables -o json', 0, /"name": "iptables.localhostNodePorts"/],
  ['audit -f DIR/map.json --proxy-mode-override ipvs', 2, /^$/],
  ['proxy render -f DIR/map.json --config DIR/config.conf --proxy-mode-override nftables', 0, /table ip kube-proxy/],
])('%s', async (line, exitCode, output) => {
  const data = []
  const code = await runCli(line.replaceAll('DIR', directory).split(' '), {
    writeStdout: (one) => data.push(one),
    writeStderr() {},
  })
  expect([code, data.join('')]).toEqual([exitCode, expect.stringMatching(output)])
})
