// `kubewire ui` serves a local web page that draws the cluster, and highlights the path of a DNS query, a connection or
// an HTTP request.

import { NEVER } from 'rxjs'
import { type CliCommand, defineCommand } from '../command.ts'
import { exitCode, UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags } from '../input/dns-input.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { proxyFlags } from '../input/proxy-flags.ts'
import { inputFlags, inputPathsOf } from '../input/read-input.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import type { DocumentFlags } from '../ui/cluster-document.ts'
import { type PageFile, readPageFiles } from '../ui/serve/page-files.ts'
import { readClusterDocument } from '../ui/serve/read-document.ts'
import { type PageServer, servePage } from '../ui/serve/serve-page.ts'
import { createUiSource, type UiSource } from '../ui/serve/ui-source.ts'
import { watchPaths } from '../ui/serve/watch-paths.ts'
import { watchShutdownSignals } from '../up/until-signal.ts'

// Three kube-proxy flags are omitted: `--node`, because the user chooses the node in the page, and `--config` and
// `--proxy-mode-override`, because the page does not support a KubeProxyConfiguration.
const { node: _node, config: _config, 'proxy-mode-override': _mode, ...clusterWideProxyFlags } = proxyFlags

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...dnsFlags,
  ...ingressFlags,
  ...clusterWideProxyFlags,
  port: { kind: 'int', default: 0, help: 'port on 127.0.0.1; default: any free one' },
} as const

export const command: CliCommand = defineCommand({
  usage: '[-f FILE] [flags]',
  flags,
  run: async ({ values, explicitFlags, output }) => {
    if (values.port < 0 || values.port > 65_535)
      throw new UsageError(`expected --port from 0 to 65535, found ${values.port}`)
    const files = await readPageFiles()
    const isLiveCluster = inputPathsOf(values).length === 0
    // The browser computes the traces. It receives a "document": the Kubernetes objects, plus the flags below.
    // The option `keyMatches` is a function that needs the private keys of TLS Secrets, so it cannot be sent.
    const { keyMatches: _keyMatches, ...ingressOptions } = ingressOptionsOf(values, explicitFlags)
    // The Helm values of `--set` are not sent either, because they may contain secrets.
    const documentFlags: DocumentFlags = {
      ingress: { ...values, set: [], environment: undefined },
      ingressOptions,
      'cluster-cidr': values['cluster-cidr'],
      'masquerade-all': values['masquerade-all'],
      ...(values.corefile === ''
        ? {}
        : { corefile: { text: await readFileOrStdin(values.corefile, output), fileName: values.corefile } }),
    }
    const source = await createUiSource({
      read: () => readClusterDocument(values, documentFlags, output),
      changes: isLiveCluster ? NEVER : await watchPaths(inputPathsOf(values), values.recursive),
      // Only files are watched, so a live cluster is read again when the page requests it.
      rereadsOnEveryRequest: isLiveCluster,
    })
    try {
      const server = await listen(files, source, values.port)
      const shutdown = watchShutdownSignals()
      output.writeStdout(`${server.url}\n`)
      output.writeStderr('open this URL in a browser on this machine; press Ctrl-C to stop\n')
      await shutdown.signalled
      // End the page's long polls first, or `server.close()` would wait for them.
      source.close()
      await server.close()
      shutdown.removeHandlers()
    } finally {
      source.close()
    }
    return exitCode.ok
  },
})

async function listen(files: readonly PageFile[], source: UiSource, port: number): Promise<PageServer> {
  try {
    return await servePage(files, source, port)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE') throw new UsageError(`port ${port} is already in use; choose another --port`)
    if (code === 'EACCES') throw new UsageError(`permission denied for port ${port}; choose another --port`)
    throw error
  }
}
