// The list of built-in DNS plugins. A server block's plugins run in the order of this list, regardless of their order
// in the Corefile, as with CoreDNS's plugin.cfg. A query passes down the list and its reply passes back up, so an
// earlier plugin can act on the replies of later ones. Changing the order changes behaviour.

import type { AnyPluginDefinition, PluginDefinition } from '../chain/plugin-definition.ts'
import { acl } from './acl.ts'
import { any } from './any.ts'
import { autopath } from './autopath.ts'
import { bufsize } from './bufsize.ts'
import { cache } from './cache/cache.ts'
import { cancel } from './cancel.ts'
import { chaos } from './chaos.ts'
import { dns64 } from './dns64.ts'
import { health, prometheus, ready, reload } from './endpoints.ts'
import { erratic } from './erratic.ts'
import { errors } from './errors.ts'
import { auto } from './file/auto.ts'
import { file } from './file/file.ts'
import { forward } from './forward/forward.ts'
import { header } from './header.ts'
import { hosts } from './hosts/hosts.ts'
import { https } from './https.ts'
import { k8sExternal } from './k8s-external.ts'
import { k8sGateway } from './k8s-gateway/k8s-gateway.ts'
import { kubernetes } from './kubernetes/kubernetes.ts'
import { loadbalance } from './loadbalance/loadbalance.ts'
import { local } from './local.ts'
import { log } from './log/log.ts'
import { loop } from './loop.ts'
import { metadata } from './metadata.ts'
import { minimal } from './minimal.ts'
import { multisocket } from './multisocket.ts'
import { nsid } from './nsid.ts'
import { pprof } from './pprof.ts'
import { rewrite } from './rewrite/rewrite.ts'
import { bind, debug, root, timeouts, tls } from './settings.ts'
import { template } from './template/template.ts'
import { transfer } from './transfer.ts'
import { view } from './view.ts'
import { whoami } from './whoami.ts'

/** The built-in plugins, in the order in which they run. */
export const pluginRegistry: readonly AnyPluginDefinition[] = [
  eraseConfigType(root),
  eraseConfigType(metadata), // early, so that every later plugin can read the query's metadata labels
  eraseConfigType(cancel),
  eraseConfigType(https),
  eraseConfigType(timeouts),
  eraseConfigType(multisocket),
  eraseConfigType(reload),
  eraseConfigType(nsid),
  eraseConfigType(bufsize), // before all plugins that depend on the size of replies
  eraseConfigType(bind),
  eraseConfigType(debug),
  eraseConfigType(ready),
  eraseConfigType(health),
  eraseConfigType(pprof),
  eraseConfigType(prometheus),
  eraseConfigType(errors), // logs the failures of all later plugins
  eraseConfigType(log),
  eraseConfigType(local),
  eraseConfigType(dns64),
  eraseConfigType(any),
  eraseConfigType(chaos),
  eraseConfigType(loadbalance), // before the cache, so that cached replies are shuffled too
  eraseConfigType(rewrite), // before the cache, so that cache keys use the rewritten name
  eraseConfigType(autopath),
  eraseConfigType(acl),
  eraseConfigType(cache), // before template, hosts, kubernetes and forward, whose replies it caches
  eraseConfigType(header),
  eraseConfigType(tls),
  eraseConfigType(minimal),
  eraseConfigType(template),
  eraseConfigType(transfer), // before plugins such as file, which would refuse AXFR and IXFR queries
  eraseConfigType(hosts), // can override names of the kubernetes plugin
  eraseConfigType(k8sExternal), // serves zones other than the cluster's
  eraseConfigType(kubernetes),
  eraseConfigType(k8sGateway), // after kubernetes, so that an Ingress or route hostname cannot shadow a cluster name
  eraseConfigType(file),
  eraseConfigType(auto),
  eraseConfigType(loop),
  eraseConfigType(forward),
  eraseConfigType(erratic),
  eraseConfigType(whoami),
  eraseConfigType(view), // only selects the server block, and handles no queries
]

// biome-ignore format: a list of words
/** The CoreDNS plugins that are not implemented. A Corefile that uses one is rejected. */
export const unsupportedPlugins: readonly string[] = [
  'geoip', 'proxyproto', 'quic', 'grpc_server', 'https3', 'trace', 'shed', 'dnstap',
  'siit', 'tsig', 'dynupdate', 'dnssec', 'route53', 'azure', 'clouddns', 'secondary', 'etcd',
  'grpc', 'on', 'sign', 'nomad',
]

/** Hides a plugin's configuration type `C`, so that plugins with different types fit in one list. */
function eraseConfigType<C>(definition: PluginDefinition<C>): AnyPluginDefinition {
  return definition as unknown as AnyPluginDefinition
}
