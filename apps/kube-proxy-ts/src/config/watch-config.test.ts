import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadConfiguration } from '@kubewire/iptables-gen/config'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readFlags } from '../flags.ts'
import { findRestartObstacles } from '../startup/restart-obstacles.ts'
import { readConfigFile, watchConfig } from './watch-config.ts'

async function watched() {
  const directory = mkdtempSync(join(tmpdir(), 'kwtest-config-'))
  const path = join(directory, 'config.conf')
  let version = 0
  const swap = (text) => {
    mkdirSync(join(directory, `..${++version}`))
    writeFileSync(join(directory, `..${version}/config.conf`), text)
    symlinkSync(`..${version}`, join(directory, '..data_tmp'))
    renameSync(join(directory, '..data_tmp'), join(directory, '..data'))
  }
  swap('first')
  symlinkSync('..data/config.conf', path)
  const seen = { restart: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn(), onRestartPending: vi.fn() }
  const findRestartBlockers = async (text) => {
    if (text === 'unusable') throw new Error('no kubeconfig')
    return text === 'good' ? [] : ['mistyped']
  }
  const subscription = watchConfig({ ...seen, file: await readConfigFile(path), findRestartBlockers, log: seen })
  onTestFinished(() => {
    subscription.unsubscribe()
    rmSync(directory, { recursive: true })
  })
  const called = (name) => vi.waitFor(() => expect(seen[name]).toHaveBeenCalled(), 60_000)
  await called('onRestartPending')
  return { seen, called, swap, write: (text) => writeFileSync(path, text), remove: () => rmSync(path) }
}

it.each([
  ['swap', 'good', 'warn'],
  ['swap', 'bad', 'error'],
  ['write', 'good', 'restart'],
  ['write', 'bad', 'error'],
  ['write', 'unusable', 'error'],
  ['remove', 'good', 'error'],
])('after a %s of the file (contents: %s), calls %s', async (edit, text, answer) => {
  const file = await watched()
  file[edit](text)
  await file.called(answer)
  expect(file.seen.restart.mock.calls.length).toBe(answer === 'restart' ? 1 : 0)
  expect(file.seen.onRestartPending).toHaveBeenLastCalledWith(true)
})

it('clears the pending restart when the ConfigMap is reverted', async () => {
  const { seen, called, swap } = await watched()
  swap('good')
  await called('warn')
  swap('first')
  await called('info')
  expect(seen.onRestartPending).toHaveBeenLastCalledWith(false)
})

const head = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n'

it.each([
  ['clusterCIDR: 10.244.0.0/166', /clusterCIDR/i],
  ['mode: ipvs', /not supported/],
  ['conntrack: { maxPerCore: 7 }', /conntrack/],
  ['bindAddressHardFail: true', /bindAddressHardFail/],
  ['clientConnection: { kubeconfig: /nonexistent }', /nonexistent/],
])('reports an obstacle to restarting with %s', async (line, obstacle) => {
  const loadConfigFromText = (text) => loadConfiguration(readFlags(['--config=file']), async () => text)
  const running = { loadConfigFromText, master: '', configuration: (await loadConfigFromText(head)).configuration }
  expect(String(await findRestartObstacles(head + line, running, undefined).catch(String))).toMatch(obstacle)
})

it('--proxy-mode-override replaces mode ipvs in the file, and applies the defaults of the new mode', async () => {
  const load = (mode) =>
    loadConfiguration(readFlags(['--config=file', `--proxy-mode-override=${mode}`]), async () => `${head}mode: ipvs`)
  expect((await load('nftables')).configuration).toMatchObject({ mode: 'nftables', nodePortAddresses: ['primary'] })
  expect((await load('nftable')).configuration).toBeUndefined()
})
