// Renders the configuration of a second nginx, which serves TCP and UDP streams so that HTTP reloads do not end their
// sessions. It also renders the *stream tables*: files of targets that an njs (nginx JavaScript) script reads for each
// session, so that endpoints change without a reload. This is the last *stage* of the controller's pipeline. A stage is
// a function that the `graph` runs again when something it has read changes.
//
// A `Model` has two lists of streams: `stream` has the ports of the TCP and UDP ConfigMaps, and `gateway.streams` the
// TLS, TCP and UDP listeners of Gateways. A listener's `localPort` is the port on which nginx listens for it.

import type { ObjectRef, Problem, WithProblems } from '@kubewire/kube-model'
import { type ConfigPaths, defaultConfigPaths } from '../../generate/nginx-conf/paths.ts'
import { backendCaFilesOf } from '../../generate/nginx-conf/stream-backend-tls.ts'
import {
  njsScriptFileName,
  renderStreamNginx,
  type StreamNginxOptions,
} from '../../generate/nginx-conf/stream-nginx.ts'
import { headlessPassthroughBackends } from '../../generate/nginx-conf/stream-script.ts'
import { renderStreamTables, type StreamTables } from '../../generate/nginx-conf/stream-tables.ts'
import { printConfig } from '../../language/syntax/print.ts'
import type { GatewayStream } from '../../read/model/gateway.ts'
import { systemCaFile } from '../../read/model/gateway-values.ts'
import type { Model } from '../../read/model/model.ts'
import { type Certificate, type ConfigFile, keyPairFile } from '../../read/model/tls.ts'
import type { PipelineStage, PipelineTable } from '../graph/graph.ts'
import type { StageContext } from './stage-parts.ts'

/** The configuration and files that the TCP/UDP nginx should have. */
export interface WantedStreamConfig {
  /** Its nginx.conf. If there are no streams, the configuration opens no port, and the TCP/UDP nginx need not run. */
  readonly text: string
  readonly hasStreams: boolean
  /** Whether the HTTP nginx also reads some of the stream tables, for TLS passthrough to headless Services. */
  readonly hasHeadlessPassthrough: boolean
  readonly tables: StreamTables
  /** The key pairs, CA bundles and DH parameters that `text` and `tables` refer to. */
  readonly keyFiles: readonly ConfigFile[]
  /**
   * The model that `tables` was rendered from. `text` may still have listeners and backends that were removed from the
   * model.
   */
  readonly model: Model
}

/**
 * Adds the stage `stream-nginx` to the graph. It stores its result in the returned table `wanted`, under the key `''`.
 * Without `options.streamNginx` there is no second nginx, and the stage does nothing.
 *
 * @param streamModel - returns the model with the streams that are not in the main nginx.conf
 * @param runningModel - returns the model of the configuration that the HTTP nginx is running
 */
export function addStreamStage(
  { graph, view, outputs, settings }: StageContext,
  streamModel: () => Model,
  runningModel: () => Model | undefined,
  options: { readonly paths: Partial<ConfigPaths>; readonly streamNginx?: StreamNginxOptions | undefined },
): { readonly stage: PipelineStage; readonly wanted: PipelineTable<WantedStreamConfig> } {
  const wanted = graph.table<WantedStreamConfig>()
  let lastRendered: RenderedStreamConfig | undefined
  const stage = graph.stage('stream-nginx', () => {
    const { streamNginx } = options
    if (streamNginx === undefined) return
    const { script } = streamNginx
    // Depend on the set of busy ports, so that this stage runs again when a port becomes free.
    graph.recordRead('busyPorts')
    const isBusy = (port: string): boolean => view.isPortBusy?.(port) ?? false
    const free = withoutBusyPorts(streamModel(), isBusy)
    const { value: model, problems } = withoutUnloadableCas(free.value, streamNginx)
    outputs.putProblems([...free.problems, ...problems])
    const hasStreams = model.stream.length + (model.gateway?.streams?.length ?? 0) > 0
    // Returns the known addresses of a DNS name, and registers it so that the daemon keeps resolving it.
    const resolve = (name: string): readonly string[] => {
      outputs.externalNames.put(name, true)
      return settings().resolve(name)
    }
    const paths = { ...defaultConfigPaths, ...options.paths }
    const printConfigWith = (streams: readonly GatewayStream[]): string =>
      printConfig(renderStreamNginx(withGatewayStreams(model, streams), paths, streamNginx))
    // A busy port must leave the text. Otherwise nginx opens the port once it is free, and so keeps it busy for good.
    const hasBusyPort = lastRendered?.streams.some(({ protocol, localPort }) => isBusy(printPort(protocol, localPort)))
    const mayKeepText = hasStreams && script !== undefined && !hasBusyPort
    lastRendered = keepOrRenderText(model, mayKeepText ? lastRendered : undefined, printConfigWith)
    // Passthrough to a headless Service needs a stream table. Include the backends of the running configuration too,
    // because a replaced backend receives connections until the HTTP nginx reloads.
    const headless = [model, runningModel() ?? model].flatMap(headlessPassthroughBackends)
    wanted.put('', {
      text: lastRendered.text,
      hasStreams,
      hasHeadlessPassthrough: headless.length > 0,
      // The njs script is written alongside the tables. Without a script, nothing would read them.
      tables: new Map(
        script === undefined
          ? []
          : [[njsScriptFileName(script), script], ...renderStreamTables(model, resolve, headless)],
      ),
      keyFiles: [
        ...keyFilesOf(model, (id) => outputs.certificates.get(id)),
        ...lastRendered.streams.flatMap(backendCaFilesOf),
      ],
      model,
    })
  })
  return { stage, wanted }
}

function keyFilesOf(
  { gateway, files, global }: Model,
  certificateOf: (id: string) => Certificate | undefined,
): readonly ConfigFile[] {
  const ids = (gateway?.streams ?? []).flatMap(({ termination }) =>
    [...Object.values(termination?.certificates ?? {}), termination?.clientCertificate ?? []].flat(),
  )
  const certificates = [...new Set(ids)].flatMap((id) => certificateOf(id) ?? [])
  return [...certificates.map(keyPairFile), ...files.filter(({ name }) => name === global.dhParamFile)]
}

/** An nginx.conf, and the Gateways' streams that it was rendered from. */
interface RenderedStreamConfig {
  readonly text: string
  readonly streams: readonly GatewayStream[]
}

/**
 * Returns `previous` if the only changes since are removals of listeners, or of their last backends. Otherwise renders
 * a new nginx.conf, which needs a reload and so ends every UDP session. Such removals need no reload, because the
 * script closes the connections of a port without a table.
 */
function keepOrRenderText(
  model: Model,
  previous: RenderedStreamConfig | undefined,
  printConfigWith: (streams: readonly GatewayStream[]) => string,
): RenderedStreamConfig {
  if (previous !== undefined) {
    const textWithoutRemovals = printConfigWith(withRemovedStreamsRestored(model, previous.streams))
    if (textWithoutRemovals === previous.text) return previous
  }
  const streams = model.gateway?.streams ?? []
  return { text: printConfigWith(streams), streams }
}

function withGatewayStreams(model: Model, streams: readonly GatewayStream[]): Model {
  return model.gateway === undefined ? model : { ...model, gateway: { ...model.gateway, streams } }
}

/**
 * Returns the Gateways' streams as if no listener had been removed since `before`, and none had lost its last backend.
 */
function withRemovedStreamsRestored({ gateway }: Model, before: readonly GatewayStream[]): readonly GatewayStream[] {
  const byLocalPort = new Map(before.map((stream) => [stream.localPort, stream]))
  // Drop an old stream if the HTTP nginx now uses its local port, for HTTP, HTTPS or TLS passthrough. `own` is set for
  // passthrough on a Gateway with its own address.
  for (const { localPort } of gateway?.ports ?? []) if (localPort !== undefined) byLocalPort.delete(localPort)
  for (const { own } of gateway?.passthrough ?? []) if (own !== undefined) byLocalPort.delete(own.localPort)
  for (const stream of gateway?.streams ?? []) {
    const hasBackend = stream.hosts.some(({ targets }) => targets.some(({ backend }) => backend))
    const earlier = byLocalPort.get(stream.localPort)
    if (earlier?.termination && canServeTlsModes(earlier.termination, stream)) {
      // The earlier hosts keep their encrypting hops.
      const hosts = [...earlier.hosts, ...stream.hosts]
      byLocalPort.set(stream.localPort, { ...stream, hosts, termination: earlier.termination })
    } else byLocalPort.set(stream.localPort, hasBackend ? stream : { ...stream, hosts: earlier?.hosts ?? [] })
  }
  return [...byLocalPort.values()]
}

/** Reports whether the servers that were rendered for a terminating port can also serve the listeners of `stream`. */
function canServeTlsModes(
  rendered: NonNullable<GatewayStream['termination']>,
  { protocol, termination }: GatewayStream,
): boolean {
  if (termination === undefined) return protocol === 'TLS' && rendered.isMixed
  return (
    (rendered.isMixed || !termination.isMixed) &&
    (rendered.hasSeveralCertificates || !termination.hasSeveralCertificates) &&
    Boolean(rendered.clientCertificate) === Boolean(termination.clientCertificate)
  )
}

/** Removes the backends whose BackendTLSPolicy has a CA bundle that nginx cannot load, and returns a problem for each. */
function withoutUnloadableCas(model: Model, { canLoadCaBundle = () => true }: StreamNginxOptions): WithProblems<Model> {
  const problems = new Map<object, Problem>()
  const checkHost = (host: GatewayStream['hosts'][number]): GatewayStream['hosts'][number] => {
    const { route: object, isTerminated } = host
    if (!isTerminated || object === undefined) return host
    const targets = host.targets.map((target) => {
      const { weight, backend, tls } = target
      if (tls === undefined || canLoadCaBundle(tls.caFile ?? systemCaFile)) return target
      const message = `nginx cannot load the CA certificates of the BackendTLSPolicy for Service ${backend?.service.name}`
      const fallback = 'connections to that Service are closed'
      problems.set(target, { code: 'NGX_STREAM', severity: 'error', object, path: '', message, fallback })
      return { weight }
    })
    return { ...host, targets }
  }
  const streams = (model.gateway?.streams ?? []).map((stream) => ({ ...stream, hosts: stream.hosts.map(checkHost) }))
  return { value: withGatewayStreams(model, streams), problems: [...problems.values()] }
}

/** Removes the streams whose port nginx cannot open, and returns a problem for each. `port` is like `TCP 9000`. */
function withoutBusyPorts(model: Model, isBusy: (port: string) => boolean): WithProblems<Model> {
  const problems: Problem[] = []
  const isFree = (protocol: string, number: number, object: ObjectRef): boolean => {
    const port = printPort(protocol, number)
    if (!isBusy(port)) return true
    const message = `nginx cannot open the port ${port}`
    const fallback = 'it is skipped until it is free'
    problems.push({ code: 'NGX_STREAM', severity: 'error', object, path: '', message, fallback })
    return false
  }
  const stream = model.stream.filter(({ protocol, port, service }) => isFree(protocol, port, service))
  const streams = (model.gateway?.streams ?? []).filter(({ protocol, localPort, gateway }) =>
    isFree(protocol, localPort, gateway),
  )
  return { value: withGatewayStreams({ ...model, stream }, streams), problems }
}

function printPort(protocol: string, number: number): string {
  return `${protocol === 'UDP' ? 'UDP' : 'TCP'} ${number}`
}
