// Mistakes in an extension, and an extension that throws. extensions.kernel.ts sets up the lab.

import assert from 'node:assert/strict'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { snippetsAllowed } from '../sites.ts'
import { get, type Lab, until } from './lab.ts'
import { ingress } from './objects.ts'

/** `closed` denies the paths of its Ingress. `staff-only` denies its hosts, and throws for `vpn`. */
const correct = `const ranges = await Promise.resolve({ office: ['203.0.113.0/24'] })
export default ({ at, directive, inServer, literal, values }) => {
  const common = { group: 'access', risk: 'Low', invalid: 'deny', protective: true, fallback: 'open', summary: '', tier: 3 }
  const closed = { ...common, names: ['closed'], scope: 'location', value: values.flag }
  const staffOnly = { ...common, names: ['staff-only'], scope: 'ingress', value: values.oneOf(['office', 'vpn']) }
  const allow = (range) => directive('allow', literal(range))
  return { families: [
    { name: 'closed', annotations: [closed], resolve: (read) => read(closed),
      render: (isOn) => { if (isOn) return [at('access', directive('deny', 'all'))] } },
    { name: 'staff', annotations: [staffOnly], resolve: (read) => read(staffOnly) && ranges[read(staffOnly)].slice(),
      render: (list) => list && [inServer(...list.map(allow), directive('deny', 'all'))] },
  ] }
}`

const rejects = "async () => { throw new Error('no list') }"

/** For each mistake: the text that it replaces, the replacement, and what the log must say. */
const mistakes = {
  'an async default export': ['export default', 'export default async', 'the default export returns a promise'],
  'an async resolve': ['resolve: (read)', 'resolve: async (read)', 'resolve of the family closed returns a promise'],
  'an async render': ['render: (isOn)', 'render: async (isOn)', 'render of the family closed returns a promise'],
  'a transform that rejects': ['{ families', `{ transform: ${rejects}, families`, 'transform returns a promise'],
  'a parser that rejects': ['values.flag', `{ parse: ${rejects} }`, 'the parser of closed returns a promise'],
  'an unknown section': ["at('access'", "at('deny'", 'unknown section'],
  'a directive without at': ["at('access', ", '(', 'from render, got a directive'],
  'a module that never loads': ['Promise.resolve(', 'new Promise(() => {}, ', 'did not finish loading within 10s'],
}

const fileOf = (lab: Lab) => join(lab.runDir, 'extension.mjs')

function write(lab: Lab, text: string) {
  writeFileSync(`${fileOf(lab)}.new`, text)
  renameSync(`${fileOf(lab)}.new`, fileOf(lab))
}

async function restart(lab: Lab, text = correct) {
  await lab.controller.stop()
  write(lab, text)
  lab.controller = lab.start(undefined, undefined, [`--extension=${fileOf(lab)}`])
}

const closed = ingress('victim', 'closed', { closed: 'true' })
const host = 'staff.victim.test'
const admin = (value, more = {}) =>
  ingress('victim', 'admin', { 'staff-only': value, ...more }, { host, paths: ['/admin'] })
const joining = (more = {}) => ingress('victim', 'joining', more, { host, paths: ['/shop'] })
const answers = async () =>
  `${await get(host, '/admin')}, ${await get(host, '/shop')}, ${await get('shop.victim.test')}`

export const extensionMistakeScenarios = {
  /** Returns what the protected path answers after a reload with the mistake, and then in a new Pod. */
  'makes a mistake in the extension': async (lab: Lab, name: string) => {
    const [from, to, message] = mistakes[name]
    const broken = correct.replace(from, to)
    lab.apply(closed)
    await restart(lab)
    await until(() => get('closed.victim.test'), '403')
    write(lab, broken)
    await until(() => lab.controller.output().includes(message))
    // Once a later change is served, the controller has finished with the new version.
    const later = ingress('victim', 'later', { 'proxy-next-upstream-timeout': '77' })
    lab.apply(later)
    await until(() => get('later.victim.test'), '200 victim')
    const afterReload = await get('closed.victim.test')
    lab.remove(later)

    await restart(lab, broken)
    await until(() => lab.controller.output().includes(message))
    if (afterReload === '503') await until(() => lab.health(), '200 ok')
    return [afterReload, await get('closed.victim.test')]
  },
}

export const extensionHostScenarios = {
  'a value that throws closes the host, also for a joining Ingress and in a new Pod': async (lab: Lab) => {
    await restart(lab)
    lab.apply(admin('vpn'))
    await until(() => get(host, '/admin'), '503')
    lab.apply(joining())
    await until(() => hasEvent(lab, 'joining', /./))
    await lab.synced()
    assert.equal(await answers(), '503, 503, 200 victim')
    await until(() => hasEvent(lab, 'admin', /its hosts \(staff.victim.test\) answer 503/))

    await restart(lab)
    await until(() => lab.health(), '200 ok')
    assert.equal(await answers(), '503, 503, 200 victim')
    lab.apply(admin('office'))
    await until(answers, '403, 403, 200 victim')
  },

  'a new version that throws for a protected host is rolled back': async (lab: Lab) => {
    lab.apply(admin('office'), joining())
    await restart(lab)
    await until(answers, '403, 403, 200 victim')
    write(lab, correct.replace('{ office:', '{ vpn:'))
    await until(() => lab.controller.output().includes('the extension is ignored'))
    await lab.synced()
    assert.equal(await answers(), '403, 403, 200 victim')
  },

  "the error page of an older Ingress's server-snippet does not open a closed host": async (lab: Lab) => {
    lab.remove(admin('office'))
    lab.configure(snippetsAllowed)
    lab.apply(joining({ 'server-snippet': 'error_page 503 = @open; location @open { return 200 open; }' }))
    await restart(lab)
    await until(() => get(host, '/shop'), '200 victim')
    lab.apply(admin('vpn'))
    await until(() => get(host, '/shop'), '503 Service Unavailable')
    lab.remove(admin('vpn'), joining())
    lab.configure({})
  },

  'an Ingress whose paths answer 503 does not open its host': async (lab: Lab) => {
    lab.apply(admin('ofice'), joining())
    await restart(lab)
    await until(answers, '503, 503, 200 victim')
    lab.apply(admin('office', { 'auth-type': 'basic', 'auth-secret': 'missing' }))
    await until(answers, '503, 403, 200 victim')
    lab.remove(admin('office'), joining())
  },

  'a rejected default backend closes only the default server, and not its health path': async (lab: Lab) => {
    const { spec, ...rest } = admin('vpn')
    const catchAll = { ...rest, spec: { defaultBackend: spec.rules[0].http.paths[0].backend } }
    lab.apply(catchAll, ingress('victim', 'hostless', {}, { host: '', paths: ['/shop'] }))
    await restart(lab)
    await until(() => lab.health(), '200 ok')
    const statuses = [get('unknown.test', '/shop'), get('unknown.test', '/healthz'), get('shop.victim.test')]
    assert.deepEqual(await Promise.all(statuses), ['503', '200', '200 victim'])
    assert.equal(await get('menu.victim.test'), '200 victim')
  },
}

function hasEvent(lab: Lab, name: string, pattern: RegExp) {
  return lab.api
    .list('Event')
    .some(({ involvedObject, message }) => involvedObject.name === name && pattern.test(message))
}
