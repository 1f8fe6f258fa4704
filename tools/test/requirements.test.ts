import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { sourceFiles } from '../check/source-files.mjs'
import { systemPackages, testPackages, withSbin } from '../setup/system-packages.mjs'
import { cheapIntegrationTests, indivisiblePropertyTests, isQuick, mainJobs, slowUnitTests } from './quick-run.mjs'
import { packagesFor, unmetRequirements } from './requirements.mjs'

const files = sourceFiles('.').filter((path) => /\.(?:test|kernel)\.ts$/.test(path))

it("installs nothing for a library's unit test", () => {
  expect(packagesFor(['packages/dns-core/src/any.test.ts']).size).toBe(0)
})

it('installs neither a browser nor a name server for the quick run', () => {
  const names = [...packagesFor(files.filter(isQuick), { withChecks: true }).keys()]
  expect(names.filter((name) => !systemPackages.has(name))).toEqual(['git', 'lua-check'])
})

it('installs every package for the whole run', () => {
  expect(packagesFor(files, { withChecks: true, withNewerNginx: true })).toEqual(
    new Map([...systemPackages, ...testPackages]),
  )
})

it('has the files that the quick run names', () => {
  expect(files).toEqual(expect.arrayContaining([...mainJobs, ...cheapIntegrationTests, ...slowUnitTests]))
  expect(files).toEqual(expect.arrayContaining(indivisiblePropertyTests))
})

it('lists no property test among the slow unit tests', () => {
  expect(slowUnitTests.filter((file) => /'fast-check'|KUBEWIRE_SEED/.test(readFileSync(file, 'utf8')))).toEqual([])
})

it('blames a skip only on a package that the file needs', () => {
  expect(unmetRequirements('test/ui/page.kernel.ts', ['knot', 'chromium'])).toEqual(['the Debian packages chromium'])
})

it("looks in the sbin directories after the user's own", () => {
  expect(withSbin('/opt/bin:/usr/sbin')).toBe('/opt/bin:/usr/sbin:/usr/local/sbin:/sbin')
})
