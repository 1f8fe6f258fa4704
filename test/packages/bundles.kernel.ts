// Each library in a user's bundle: it runs as ESM and as CommonJS, with no setting but the one in its README, and does not
// grow unnoticed.

import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as clientNode from '@kubernetes/client-node'
import { snapshotKinds } from '@kubewire/kube-model'
import { afterAll, describe, expect, it } from 'vitest'
import { bundleProgram, programs, sizesPath } from './bundle-programs.ts'

const scratch = mkdtempSync(join(tmpdir(), 'kwtest-bundles-'))
afterAll(() => rmSync(scratch, { recursive: true, force: true }))

const recordedKb = JSON.parse(readFileSync(sizesPath, 'utf8'))
const limitKb = ({ entry }) => recordedKb[entry] * 1.1
const advice =
  'the bundle is over 10% larger than recorded; look for an accidental import, or record an intended increase with `pnpm bundle-sizes`'

describe.each(['esm', 'cjs'])('as %s', (format) => {
  it.each(programs)('$entry', async (program) => {
    const outfile = join(scratch, format === 'esm' ? 'main.mjs' : 'main.cjs')
    const sizeKb = await bundleProgram(program, format, outfile)
    expect(execFileSync(process.execPath, [outfile], { cwd: scratch, encoding: 'utf8' })).toBe(`${program.prints}\n`)
    expect(sizeKb, advice).toBeLessThanOrEqual(limitKb(program))
  })
})

it('an import of client-node exceeds the limit of the informer', async () => {
  const program = programs.find(({ entry }) => entry === 'informer')
  const contents = `import '@kubernetes/client-node'\n${program.contents}`
  expect(await bundleProgram({ ...program, contents }, 'esm', join(scratch, 'large.mjs'))).toBeGreaterThan(
    limitKb(program),
  )
})

it("client-node's list items keep their kind in a minified bundle", async () => {
  const models = Object.entries(clientNode).flatMap(([name, value]) =>
    /^V1[A-Z]/.test(name) && value.attributeTypeMap ? name : [],
  )
  const contents = `
    import { ${models} } from '@kubernetes/client-node'
    import { normalizeObject } from '@kubewire/kube-model/internal'
    const kinds = Object.entries({ ${models} }).map(([name, Model]) => [name, normalizeObject(new Model()).kind])
    console.log(JSON.stringify({ className: V1Service.name, kinds: Object.fromEntries(kinds) }))`
  const outfile = join(scratch, 'models.mjs')
  await bundleProgram({ entry: 'informer', contents }, 'esm', outfile)
  const { className, kinds } = JSON.parse(execFileSync(process.execPath, [outfile], { encoding: 'utf8' }))
  expect(className).not.toContain('Service')
  // client-node has no class for ServiceImport, which is a custom resource.
  const read = Object.keys(snapshotKinds).filter((kind) => kind !== 'ServiceImport')
  const workloads = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'ReplicationController', 'Job', 'CronJob']
  for (const kind of [...read, ...workloads, 'Endpoints', 'NetworkPolicy']) expect(kinds[`V1${kind}`]).toBe(kind)
  // This request, which cannot be listed, shares its `spec` with SubjectAccessReview.
  expect(Object.keys(kinds).filter((name) => name !== `V1${kinds[name]}`)).toEqual(['V1LocalSubjectAccessReview'])
})
