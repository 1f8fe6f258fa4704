// The packed packages in the hands of somebody else: installed from tarballs into a folder of their own, used from an ES
// module, from CommonJS and from TypeScript under both kinds of module resolution; and the command line, installed by npm.
// Skips itself with the reason when the registry of the third-party dependencies does not answer.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { installTarballs, run as runIn, tarballs } from './install-tarballs.ts'

const here = dirname(fileURLToPath(import.meta.url))
const root = dirname(dirname(here))
const dir = mkdtempSync(join(tmpdir(), 'kwtest-consumer-'))
afterAll(() => rmSync(dir, { recursive: true, force: true }))

const run = (program: string, args: readonly string[], cwd = dir) => runIn(program, args, cwd)

const files = tarballs()
cpSync(join(here, 'consumer'), dir, { recursive: true })
const isLibrary = (name: string) => name.startsWith('@') && !name.endsWith('-ts')
const unreachable = installTarballs(dir, isLibrary, { typescript: '5', jest: '30' })
if (unreachable !== undefined)
  console.log(`consumer: skipped, the registry does not answer:\n${unreachable.slice(-500)}`)

describe.skipIf(unreachable !== undefined)('the installed packages', () => {
  it('run in an ES module', () => {
    expect(run(process.execPath, ['esm.mjs'])).toMatchObject({
      status: 0,
      text: expect.stringMatching(/^NOERROR true true$/m),
    })
  })

  it('run in CommonJS, by require of ES modules', () => {
    expect(run(process.execPath, ['common.cjs'])).toMatchObject({
      status: 0,
      text: expect.stringMatching(/^true true$/m),
    })
  })

  it('test rules under node:test and jest, without vitest', () => {
    cpSync(join(root, 'examples/ci/manifests'), join(dir, 'manifests'), { recursive: true })
    expect(run(process.execPath, ['--test', '--test-reporter=tap', 'node-rules.mjs']).text).toMatch(
      /# pass 2\n# fail 0/,
    )
    const jest = run(join(dir, 'node_modules/.bin/jest'), ['--testMatch', '**/jest-rules.cjs', '--no-colors'])
    expect(jest.text).toMatch(/Tests: +1 passed, 1 total/)
  })

  it.each([
    ['node16', { module: 'node16', moduleResolution: 'node16' }],
    ['bundler', { module: 'esnext', moduleResolution: 'bundler' }],
  ])('type-check with TypeScript 5 under moduleResolution %s, declarations included', (name, resolution) => {
    const compilerOptions = {
      ...resolution,
      target: 'es2023',
      lib: ['es2023'],
      strict: true,
      noEmit: true,
      skipLibCheck: false,
      types: ['node'],
      typeRoots: [join(root, 'node_modules/@types')],
    }
    const entries = Object.keys(files)
      .filter(isLibrary)
      .flatMap((one) => {
        const { exports } = JSON.parse(readFileSync(join(dir, 'node_modules', one, 'package.json'), 'utf8'))
        return Object.keys(exports).map((subpath) => one + subpath.slice(1))
      })
      .filter((entry) => !/vitest$|\.json$/.test(entry))
    writeFileSync(join(dir, 'all.ts'), entries.map((entry, at) => `export * as m${at} from '${entry}'\n`).join(''))
    // Only plain `strict` allows this, so it cannot be a file of this repository.
    const unset =
      "import { generateNginx } from '@kubewire/nginx-gen'\ngenerateNginx([], { ingressClass: process.env.CLASS })"
    writeFileSync(join(dir, 'unset.ts'), unset)
    writeFileSync(
      join(dir, `tsconfig.${name}.json`),
      JSON.stringify({ compilerOptions, files: ['use.ts', 'all.ts', 'unset.ts'] }),
    )
    expect(run(join(dir, 'node_modules/.bin/tsc'), ['-p', `tsconfig.${name}.json`])).toEqual({ status: 0, text: '' })
  })
})

describe('the executables, installed from their tarballs by npm', () => {
  const place = join(dir, 'newcomer')
  mkdirSync(place)
  writeFileSync(join(place, 'package.json'), '{"private":true}')

  it('brings nothing else along and runs', () => {
    const words = ['install', '--offline', '--no-audit', '--no-fund', files['kubewire'] ?? '']
    expect(run('npm', words, place)).toMatchObject({ status: 0, text: expect.stringMatching(/added 1 package/) })
    expect(run('npx', ['kubewire', '--version'], place)).toMatchObject({ status: 0 })
    const explained = run(
      'npx',
      ['kubewire', 'dns', 'explain', 'tea.shop.svc.cluster.local', '-f', join(root, 'examples/shop')],
      place,
    )
    expect(explained).toMatchObject({
      status: 0,
      text: expect.stringMatching(/NOERROR, tea\.shop\.svc\.cluster\.local\. \d+ IN A 10\.96\.10\.1/),
    })
  })

  // Optional parts are native and come from a registry; without them everything runs.
  it.each([
    ['@kubewire/coredns-ts', '-version', /^CoreDNS-/m],
    ['@kubewire/kube-proxy-ts', '--version', /^Kubernetes v/m],
    ['@kubewire/ingress-ts', '--version', /ingress/i],
  ])('%s is one package, too', (name, flag, words) => {
    const install = ['install', '--offline', '--no-audit', '--no-fund', '--omit=optional', files[name] ?? '']
    expect(run('npm', install, place)).toMatchObject({ status: 0, text: expect.stringMatching(/added 1 package/) })
    expect(run('npx', [name.slice('@kubewire/'.length), flag], place)).toMatchObject({
      status: 0,
      text: expect.stringMatching(words),
    })
  })

  it('@kubewire/coredns-ts runs a server in a program, which ends after closing it', () => {
    const program = `import { Resolver } from 'node:dns/promises'
      import * as all from '@kubewire/coredns-ts'
      const server = await all.startDnsServer({ corefile: '. {\\nhosts {\\n192.0.2.7 a.test\\n}\\n}', port: 0 })
      const resolver = new Resolver()
      resolver.setServers(['127.0.0.1:' + server.addresses[0].port])
      console.log(...Object.keys(all), ...(await resolver.resolve4('a.test')))
      await server.close()`
    const ran = run(process.execPath, ['--input-type=module', '-e', program], place)
    expect(ran).toEqual({ status: 0, text: expect.stringMatching(/^startDnsServer 192\.0\.2\.7$/m) })
  })

  it('is small, with the daemons that it brings', () => {
    expect(readFileSync(files['kubewire'] ?? '').length).toBeLessThan(8_000_000)
  })
})
