// Keeps the generated configuration of small inputs in files, so that a change of it shows in review. To update the
// files, run `pnpm test:unit test/generated-output --update`. Other tests check what the configuration does.

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateRules } from '@kubewire/iptables-gen'
import { snapshotOf } from '@kubewire/kube-model'
import { parseManifests } from '@kubewire/kube-model/manifest'
import { generateNginx, printConfig, translateIngresses } from '@kubewire/nginx-gen'
import { renderRouted } from '@kubewire/nginx-gen/internal'
import { expect, it } from 'vitest'
import { stringify } from 'yaml'

const read = (path) => readFileSync(join(import.meta.dirname, path), 'utf8')
const withBackends = (input) => `${read('backends.yaml')}---\n${read(`${input}.yaml`)}`
const inputsIn = (directory) =>
  readdirSync(join(import.meta.dirname, directory))
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => `${directory}/${name.replace(/\.yaml$/, '')}`)
const asComments = (problems) => problems.map(({ code, message }) => `# ${code}: ${message}\n`).join('')

it.each(inputsIn('proxy'))('generateRules gives the stored iptables and nftables rules for %s', async (input) => {
  for (const mode of ['iptables', 'nftables']) {
    const options = { mode, nodeName: 'node-1', clusterCidr: '10.244.0.0/16' }
    const { text, problems } = generateRules(read(`${input}.yaml`), options)
    await expect(asComments(problems) + text).toMatchFileSnapshot(`${input}.${mode}`)
  }
})

it.each(inputsIn('stock-nginx'))('generateNginx gives the stored nginx.conf for %s', async (input) => {
  const { files, problems } = generateNginx(withBackends(input))
  const { content } = files.find(({ name }) => name === 'nginx.conf')
  await expect(asComments(problems) + content).toMatchFileSnapshot(`${input}.conf`)
})

it.each(inputsIn('controller'))('ingress-ts gets the stored nginx.conf, routes and backends for %s', async (input) => {
  const { objects } = parseManifests(withBackends(input), input)
  const gateway = input.endsWith('route') ? { controllerName: 'kubewire/ingress-ts', shared: ['*'] } : undefined
  const { value: model, problems } = translateIngresses(snapshotOf(objects), { gateway })
  const { tree, table } = renderRouted(model)
  await expect(asComments(problems) + printConfig(tree)).toMatchFileSnapshot(`${input}.conf`)
  const routes = Object.entries(table).map(([key, entry]) => [key, JSON.parse(entry)])
  const data = { routes: Object.fromEntries(routes), backends: model.backends }
  await expect(stringify(data, { aliasDuplicateObjects: false })).toMatchFileSnapshot(`${input}.data`)
})
