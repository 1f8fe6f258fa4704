import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createDnsServer, plainPorts, queryOf, rrType } from '@kubewire/dns-core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { planCorefile } from './plan-corefile.ts'
import { createPluginFiles } from './plugin-files.ts'

const zone = (n) => `@ 60 IN SOA ns admin ${n} 60 60 60 60\n@ 60 IN A 192.0.2.${n}\n`
const plugins = {
  hosts: ['hosts DATA/db.a.test', (n) => `192.0.2.${n} a.test`],
  file: ['file DATA/db.a.test', zone],
  $INCLUDE: ['file DATA.zone', zone],
  auto: ['auto {\ndirectory DATA\n}', zone],
}

it.each(
  Object.keys(plugins).flatMap((name) => [
    [name, 'unreadable'],
    [name, 'missing'],
  ]),
)('%s serves the new contents of a file that was temporarily %s', async (name, fault) => {
  const root = mkdtempSync(join(tmpdir(), 'files-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [[line, text], data, polls, add] = [plugins[name], join(root, 'data'), [], vi.fn()]
  mkdirSync(data)
  writeFileSync(`${data}.zone`, `$INCLUDE ${data}/db.a.test\n`)
  writeFileSync(`${data}/db.a.test`, text(1))
  const start = (files) => {
    const { value } = planCorefile({ text: `a.test {\n${line.replace('DATA', data)}\n}`, fileName: 'Corefile' }, 53)
    const metrics = { ...plainPorts().metrics, add }
    return createDnsServer(value, { ...plainPorts(), ...files.ports, metrics, schedule: (_, poll) => polls.push(poll) })
  }
  const [running, next] = [createPluginFiles(), createPluginFiles()]
  const [{ plugin }] = start(running).blocks[0].plugins
  const address = async () => {
    for (const poll of polls.splice(0)) poll()
    return (await plugin.handle(queryOf('a.test.', rrType.A), {})).reply?.answer[0].data.address
  }
  renameSync(data, `${data}.away`)
  // A symlink to itself is unreadable even for root.
  if (fault === 'unreadable') symlinkSync(data, data)
  // With `auto`, removing a file deletes its zone. The other plugins keep the last contents.
  const kept =
    name === 'auto' && fault === 'missing' ? [undefined, undefined] : ['192.0.2.1', 'coredns_reload_failed_total']
  expect([await address(), add.mock.lastCall?.[0]]).toEqual(kept)
  start(next)
  if (fault === 'unreadable') expect(() => next.assertStillReadable(running)).toThrow(data)
  else expect(() => next.assertStillReadable(running)).not.toThrow()
  rmSync(data, { force: true })
  renameSync(`${data}.away`, data)
  writeFileSync(`${data}/db.a.test`, text(22))
  expect(await address()).toBe('192.0.2.22')
})

it.each([
  ['rejects', 'a file that the running configuration serves', 'served'],
  ['accepts', 'a file that only the new configuration names', 'new'],
])('%s a reload that cannot read %s', (verdict, _what, name) => {
  const root = mkdtempSync(join(tmpdir(), 'files-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const [running, next] = [createPluginFiles(), createPluginFiles()]
  writeFileSync(join(root, 'served'), '192.0.2.1 a.test')
  running.ports.readFile(join(root, 'served'))

  const unreadable = join(root, name)
  rmSync(unreadable, { force: true })
  symlinkSync(unreadable, unreadable)
  for (const file of ['served', 'new']) next.ports.readFile(join(root, file))

  expect(next.ports.fileError(unreadable)).toMatchObject({ isAbsent: false })
  if (verdict === 'rejects') expect(() => next.assertStillReadable(running)).toThrow(unreadable)
  else expect(() => next.assertStillReadable(running)).not.toThrow()
})
