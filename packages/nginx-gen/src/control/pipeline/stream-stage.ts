// The last stage: what the daemon's second nginx should run.

import { type ConfigPaths, defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { renderStreamNginx, type StreamNginxOptions, scriptName } from '../../generate/nginx-conf/stream-nginx.ts'
import { renderStreamTables, type StreamTables } from '../../generate/nginx-conf/stream-tables.ts'
import { printConfig } from '../../language/syntax/print.ts'
import type { Model } from '../../read/model/model.ts'
import type { Stage, Table } from '../graph/graph.ts'
import type { StageParts } from './stage-parts.ts'

/** The configuration of the nginx for streams, and its files. */
export interface WantedStreams {
  /** Without streams it has no port, and nginx need not run. */
  readonly text: string
  readonly hasStreams: boolean
  readonly tables: StreamTables
  /** What it was rendered from. */
  readonly model: Model
}

/** Adds the stage to the graph. `modelOf` gives the streams that the frame has left out. */
export function addStreamStage(
  { graph, outputs, settings }: StageParts,
  modelOf: () => Model,
  options: { readonly paths: Partial<ConfigPaths>; readonly streamNginx?: StreamNginxOptions | undefined },
): { readonly stage: Stage; readonly wanted: Table<WantedStreams> } {
  const wanted = graph.table<WantedStreams>()
  const stage = graph.stage('stream-nginx', () => {
    const { streamNginx } = options
    if (streamNginx === undefined) return
    const { script } = streamNginx
    const model = modelOf()
    const hasStreams = model.stream.length + (model.gateway?.streams?.length ?? 0) > 0
    const resolve = (name: string): readonly string[] => {
      outputs.externalNames.put(name, true)
      return settings().resolve(name)
    }
    wanted.put('', {
      text: printConfig(renderStreamNginx(model, { ...defaultConfigPaths, ...options.paths }, streamNginx)),
      hasStreams,
      tables: new Map(
        script === undefined ? [] : [[scriptName(script), script], ...renderStreamTables(model, resolve)],
      ),
      model,
    })
  })
  return { stage, wanted }
}
