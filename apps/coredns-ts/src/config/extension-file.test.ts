import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest'
import { loadExtension } from './extension-file.ts'

const directory = mkdtempSync(join(tmpdir(), 'kwtest-extension-'))
beforeAll(() => void mkdirSync(directory, { recursive: true }))
afterAll(() => rmSync(directory, { recursive: true }))
afterEach(() => void vi.useRealTimers())
const plugin = "(dns) => dns.definePlugin({ name: 'own', create() {} })"
let files = 0

function load(text, deadlineMs, suffix = 'mjs') {
  const file = join(directory, `${files++}.${suffix}`)
  writeFileSync(file, text)
  return loadExtension(file, deadlineMs)
}

it.each([
  `export default ${plugin}`,
  `const made = await Promise.resolve(${plugin})\nexport default made`,
  `import { EOL } from 'node:os'\nexport default ${plugin}`,
  `await import('node:os')\nexport default ${plugin}`,
  `export const other = import.meta.url\nexport default ${plugin}`,
  `hoisted.length\nexport default function hoisted(dns) { return (${plugin})(dns) }`,
  `const text = \`\nexport default 1\`\nconst made = text.length === 17 && (${plugin})\nexport { made as default }`,
])('loads the plugin from the module %j', async (text) => {
  expect((await load(text)).plugins).toMatchObject([{ name: 'own' }])
})

it('reports the line number of an exception in the module', async () => {
  await expect(load(`\n\nnull.x\nexport default ${plugin}`)).rejects.toThrow('line 3: Cannot read')
})

it.each([
  ['await new Promise(() => {})', 'did not finish loading'],
  ["import 'node:os'\nawait new Promise(() => {})", 'did not finish loading'],
  ['for (;;);', 'timed out'],
])('rejects the module %j at the deadline', async (text, message) => {
  await expect(load(`${text}\nexport default ${plugin}`, 200)).rejects.toThrow(message)
})

it.each([
  ['mjs', 'const ms = 1000'],
  ['mts', "import type { PluginKit } from '@kubewire/dns-core'\nexport type Kit = PluginKit\nconst ms: number = 1000"],
  ['ts', 'const ms = 1000 as const'],
])('evaluates an unchanged .%s file once, and cancels its timers when its last user closes', async (suffix, start) => {
  vi.useFakeTimers()
  const text = `${start}\nsetInterval(() => {}, ms)\nexport default ${plugin}`
  const [first, second] = [await load(text, undefined, suffix), await load(text, undefined, suffix)]
  first.close()
  expect(vi.getTimerCount()).toBe(1)
  second.close()
  expect(vi.getTimerCount()).toBe(0)
})

it.each(['mjs', 'mts'])('resolves promisify(setTimeout) in a .%s file, and cancels it at a close', async (suffix) => {
  const text = `const sleep = process.getBuiltinModule('node:util').promisify(setTimeout)
    const made = await sleep(1, ${plugin})
    export default (dns) => (sleep(60_000), made(dns))`
  vi.useFakeTimers({ shouldAdvanceTime: true })
  const extension = await load(text, undefined, suffix)
  expect([extension.plugins.length, vi.getTimerCount()]).toEqual([1, 1])
  extension.close()
  expect(vi.getTimerCount()).toBe(0)
})

it('aborts promisify(setTimeout) with its signal', async () => {
  const text = `const sleep = process.getBuiltinModule('node:util').promisify(setTimeout)
    export default await sleep(1, undefined, { signal: AbortSignal.abort() }).catch(() => ${plugin})`
  expect((await load(text, undefined, 'mts')).plugins).toHaveLength(1)
})

it('lets a module be garbage-collected after it is closed', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  const text = `const list = []\nglobalThis.listOfExtension = new WeakRef(list)\nexport default (dns) => (list.length, (${plugin})(dns))`
  await load(text).then(({ close }) => close())
  const isFreed = () => {
    collect()
    return globalThis.listOfExtension.deref() === undefined
  }
  await expect.poll(isFreed, { timeout: 20_000 }).toBe(true)
}, 30_000)
