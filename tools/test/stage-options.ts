// How vitest runs one stage of `npm test`, which tools/test.mjs describes in KUBEWIRE_STAGE. Without it, nothing changes.

import type { Plugin } from 'vitest/config'
import { BaseSequencer, type ProjectConfig, type TestSpecification } from 'vitest/node'
import { ownNetworkPool } from './own-network.ts'
import { fromPackageBundles } from './package-bundles.mjs'

interface Stage {
  readonly include: string[]
  readonly maxWorkers: number
  readonly ownNetwork: boolean
  readonly usesBundles: boolean
}

const { ownNetwork, usesBundles, ...stage }: Partial<Stage> = JSON.parse(process.env['KUBEWIRE_STAGE'] ?? '{}')

export const stageOptions: ProjectConfig = ownNetwork ? { ...stage, pool: ownNetworkPool } : stage

export const stagePlugins: Plugin[] = usesBundles ? [fromPackageBundles()] : []

/** Starts files in the order of the stage. */
export class GivenOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { include } = stageOptions
    if (include === undefined) return super.sort(files)
    const place = ({ moduleId }: TestSpecification): number =>
      include.findIndex((file) => moduleId.endsWith(`/${file}`))
    return files.toSorted((a, b) => place(a) - place(b))
  }
}
