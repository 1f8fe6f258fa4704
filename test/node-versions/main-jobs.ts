// Each daemon's main job on another Node, with the options that its Dockerfile sets.

import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { nodeProgram } from '../../tools/setup/node-versions.mjs'
import { useNode } from '../harness/daemon.ts'
import { imageVariable } from '../harness/image-variable.ts'

const mainJobs = {
  'coredns-ts': '../dns/daemon.kernel.ts',
  'kube-proxy-ts': '../proxy/daemon.kernel.ts',
  'ingress-ts': '../ingress/daemon.kernel.ts',
}

export function describeMainJobs(major: number): void {
  const program = nodeProgram(major)
  describe.skipIf(!existsSync(program))(`Node ${major}`, () => {
    it('is the version that it is installed as', () => {
      expect(execFileSync(program, ['--version'], { encoding: 'utf8' })).toMatch(`v${major}.`)
    })

    for (const [daemon, testFile] of Object.entries(mainJobs))
      describe(daemon, async () => {
        const options = imageVariable(daemon, 'NODE_OPTIONS')
        const flags = imageVariable(daemon, 'KUBEWIRE_V8_FLAGS')?.split(' ') ?? []
        beforeAll(() => useNode({ command: [program, ...flags], env: { NODE_OPTIONS: options } }))
        afterAll(() => useNode(undefined))
        it('has options in its image', () => expect(options).toMatch(/^--/))
        await import(testFile)
      })
  })
}
