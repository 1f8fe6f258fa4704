// The step of the controller's startup (`serve`) that creates the pipeline, configured from the flags and this machine.
// The pipeline incrementally turns the cluster state into nginx.conf, and into data such as endpoints that nginx
// receives without a reload.

import { toGatewayOptions } from '@kubewire/nginx-gen/gateway'
import { isUntestedNginx, newestTestedNginx, Pipeline } from '@kubewire/nginx-gen/internal'
import { fetchPodZone } from '../cluster/pod-zone.ts'
import { buildControllerOptions, prepareConfigPaths } from '../config/controller-options.ts'
import type { DaemonContext } from '../daemon-context.ts'
import { serveDestinationDns } from '../names/serve-names.ts'
import { findLuaDirectory, linkLua } from '../nginx/link-lua.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { reportNginxPackage } from '../nginx/report-package.ts'
import { streamNginxOptions } from './start-streams.ts'
import type { WatchedInputs } from './start-watching.ts'
import { rejectsWeakSignatures } from './weak-signatures.ts'

/**
 * The inputs that `serve` prepares early. The slow ones are promises, so that they overlap with the start of the
 * informers.
 */
export interface PipelineStartupInputs {
  readonly files: NginxFiles
  readonly nginxVersion: Promise<string | undefined>
  readonly fallbackCertificate: Promise<string>
  /** Receives the zone of the Pod's Node, if that could not be read at first. */
  readonly onLateZone: (zone: string | undefined) => void
}

/**
 * Creates the pipeline, which computes nothing until its first `update`. Also starts the loopback DNS server
 * (`serveDestinationDns`) through which nginx resolves host names such as those of auth URLs.
 */
export async function startPipeline(
  context: DaemonContext,
  watched: WatchedInputs,
  startupInputs: PipelineStartupInputs,
): Promise<Pipeline> {
  const { flags, log, pod } = context
  const { files, fallbackCertificate, onLateZone } = startupInputs
  const zone = flags['enable-topology-aware-routing'] ? await fetchPodZone(context, onLateZone) : undefined
  // nginx's workers ask the controller over a Unix socket whether their open sessions, such as WebSockets, are still
  // allowed. If they cannot enter the run directory, they cannot reach that socket, so the check is turned off.
  const sessionsDirectory = files.inaccessibleDirectory === undefined ? files.sessionsDir : undefined
  const nginx = { binary: flags['nginx-binary'], runDir: files.runDir }
  const detected = { sessionsDirectory, rejectsWeakSignatures: await rejectsWeakSignatures(nginx, log) }
  const options = {
    ...buildControllerOptions(flags, watched.clusterState.hasIngressClasses, zone, detected),
    nginxVersion: await startupInputs.nginxVersion,
    gateway: toGatewayOptions(flags, pod.namespace),
    // The ConfigMap that records which namespace owns each host name. With a single watched namespace, there is none.
    hostOwnersConfigMap: flags['watch-namespace'] ? '' : `${pod.namespace}/${flags['election-id']}-host-owners`,
  }
  void reportNginxPackage(options.nginxVersion, context.metrics, log)
  if (isUntestedNginx(options))
    log.warn('this nginx is newer than any that was tested; check TLS and access rules before relying on it', {
      version: options.nginxVersion,
      newestTested: newestTestedNginx,
    })
  await serveDestinationDns(watched.resolver, options, log)
  return new Pipeline(watched.view, {
    options,
    // `linkLua` links the controller's Lua code into the run directory, and returns the path of the link.
    paths: prepareConfigPaths(flags, files, linkLua(files.runDir, findLuaDirectory())),
    // With `data`, routes are pushed to nginx as a table and change without a reload. With `static`, they are
    // `location` blocks in nginx.conf.
    routes: flags.dynamic && flags.routes === 'data' ? 'data' : 'static',
    filesDir: files.filesDir,
    fallbackCertificate,
    // TCP and UDP Services are proxied by a second nginx instance.
    streamNginx: streamNginxOptions(context, files),
  })
}
