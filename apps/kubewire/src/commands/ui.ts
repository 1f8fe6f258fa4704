// `kubewire ui` serves a local web page that draws the cluster, and highlights the path of a DNS query, a connection or
// an HTTP request.

import { type CliCommand, defineCommand } from '../command.ts'
import { exitCode, UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags } from '../input/dns-input.ts'
import { ingressFlags } from '../input/ingress-flags.ts'
import { premiseFlags } from '../input/premise-flags.ts'
import { proxyFlags } from '../input/proxy-flags.ts'
import { inputFlags } from '../input/read-input.ts'
import { followInput } from '../ui/serve/follow-input.ts'
import { type PageFile, readPageFiles } from '../ui/serve/page-files.ts'
import { type PageServer, servePage } from '../ui/serve/serve-page.ts'
import type { UiSource } from '../ui/serve/ui-source.ts'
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
  ...premiseFlags,
  port: { kind: 'int', default: 0, help: 'port on 127.0.0.1; default: any free one' },
} as const

export const command: CliCommand = defineCommand({
  followsInput: true,
  usage: '[-f FILE] [flags]',
  flags,
  // kubewire.yaml is read again with the manifests.
  handlesEnvFlag: true,
  run: async ({ values, explicitFlags, output }) => {
    if (values.port < 0 || values.port > 65_535)
      throw new UsageError(`expected --port from 0 to 65535, found ${values.port}`)
    const files = await readPageFiles()
    const source = await followInput(values, explicitFlags, output)
    try {
      const server = await listen(files, source, values.port)
      const shutdown = watchShutdownSignals()
      output.writeStdout(`${server.url}\n`)
      output.writeStderr(
        'open this URL in a browser on this machine, and keep its token secret; press Ctrl-C to stop\n',
      )
      await shutdown.signalled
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
