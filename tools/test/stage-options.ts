// How vitest runs one stage of `npm test`, which tools/test.mjs describes in KUBEWIRE_STAGE. Without it, nothing changes.

import { BaseSequencer, type TestSpecification } from 'vitest/node'

interface Stage {
  readonly include: string[]
  readonly maxWorkers: number
  readonly isolate: boolean
}

export const stageOptions: Partial<Stage> = JSON.parse(process.env['KUBEWIRE_STAGE'] ?? '{}')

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
