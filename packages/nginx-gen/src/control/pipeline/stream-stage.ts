// The last stage: what the daemon's second nginx should run.

import type { ObjectRef, Problem, WithProblems } from '@kubewire/kube-model'
import { type ConfigPaths, defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { renderStreamNginx, type StreamNginxOptions, scriptName } from '../../generate/nginx-conf/stream-nginx.ts'
import { headlessBackends } from '../../generate/nginx-conf/stream-script.ts'
import { renderStreamTables, type StreamTables } from '../../generate/nginx-conf/stream-tables.ts'
import { printConfig } from '../../language/syntax/print.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import type { Model } from '../../read/model/model.ts'
import type { Stage, Table } from '../graph/graph.ts'
import type { StageParts } from './stage-parts.ts'

/** The configuration of the nginx for streams, and its files. */
export interface WantedStreams {
  /** Without streams it has no port, and nginx need not run. */
  readonly text: string
  readonly hasStreams: boolean
  /** Whether the first nginx reads some of the tables. */
  readonly hasPassthrough: boolean
  readonly tables: StreamTables
  /** What it was rendered from. */
  readonly model: Model
}

/** Adds the stage to the graph. `modelOf` gives the streams that the frame has left out, and `runningModel` the frame that nginx has. */
export function addStreamStage(
  { graph, view, outputs, settings }: StageParts,
  modelOf: () => Model,
  runningModel: () => Model | undefined,
  options: { readonly paths: Partial<ConfigPaths>; readonly streamNginx?: StreamNginxOptions | undefined },
): { readonly stage: Stage; readonly wanted: Table<WantedStreams> } {
  const wanted = graph.table<WantedStreams>()
  let last: { readonly text: string; readonly streams: readonly GatewayStream[] } | undefined
  const stage = graph.stage('stream-nginx', () => {
    const { streamNginx } = options
    if (streamNginx === undefined) return
    const { script } = streamNginx
    graph.read('busyPorts')
    const { value: model, problems } = withoutBusyPorts(modelOf(), (port) => view.isPortBusy?.(port) ?? false)
    outputs.putProblems(problems)
    const hasStreams = model.stream.length + (model.gateway?.streams?.length ?? 0) > 0
    const resolve = (name: string): readonly string[] => {
      outputs.externalNames.put(name, true)
      return settings().resolve(name)
    }
    const paths = { ...defaultConfigPaths, ...options.paths }
    const textOf = (streams: readonly GatewayStream[]): string =>
      printConfig(renderStreamNginx(withGatewayStreams(model, streams), paths, streamNginx))
    const streams = model.gateway?.streams ?? []
    // A reload would end every UDP session, and a port without a table closes its connections.
    if (
      last === undefined ||
      !hasStreams ||
      script === undefined ||
      textOf(withRemoved(model, last.streams)) !== last.text
    )
      last = { text: textOf(streams), streams }
    // A backend that was replaced gets connections until the reload.
    const headless = [model, runningModel() ?? model].flatMap(headlessBackends)
    wanted.put('', {
      text: last.text,
      hasStreams,
      hasPassthrough: headless.length > 0,
      tables: new Map(
        script === undefined ? [] : [[scriptName(script), script], ...renderStreamTables(model, resolve, headless)],
      ),
      model,
    })
  })
  return { stage, wanted }
}

function withGatewayStreams(model: Model, streams: readonly GatewayStream[]): Model {
  return model.gateway === undefined ? model : { ...model, gateway: { ...model.gateway, streams } }
}

/** The streams of Gateways as if no listener, and no last backend of one, had been removed since `before`. */
function withRemoved({ gateway }: Model, before: readonly GatewayStream[]): readonly GatewayStream[] {
  const all = new Map(before.map((one) => [one.localPort, one]))
  for (const port of [...(gateway?.ports ?? []), ...(gateway?.passthrough ?? []).map(({ own }) => own)])
    all.delete(port?.localPort ?? 0)
  for (const one of gateway?.streams ?? []) {
    const hasBackend = one.hosts.some(({ targets }) => targets.some(({ backend }) => backend))
    all.set(one.localPort, hasBackend ? one : { ...one, hosts: all.get(one.localPort)?.hosts ?? [] })
  }
  return [...all.values()]
}

function withoutBusyPorts(model: Model, isBusy: (port: string) => boolean): WithProblems<Model> {
  const problems: Problem[] = []
  const isFree = (protocol: string, number: number, object: ObjectRef): boolean => {
    const port = `${protocol === 'UDP' ? 'UDP' : 'TCP'} ${number}`
    if (!isBusy(port)) return true
    const [message, fallback] = [`nginx cannot open the port ${port}`, 'it is skipped until it is free']
    problems.push({ code: 'NGX_STREAM', severity: 'error', object, path: '', message, fallback })
    return false
  }
  const stream = model.stream.filter(({ protocol, port, service }) => isFree(protocol, port, service))
  const streams = (model.gateway?.streams ?? []).filter(({ protocol, localPort, gateway }) =>
    isFree(protocol, localPort, gateway),
  )
  return { value: withGatewayStreams({ ...model, stream }, streams), problems }
}
