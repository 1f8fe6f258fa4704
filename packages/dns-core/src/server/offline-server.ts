// A Corefile's plain DNS listener without sockets, for `queryDns` and `createResolver`.

import type { PluginDefinition, Ports } from '../chain/plugin.ts'
import { printCorefileProblem } from '../corefile/corefile-problem.ts'
import { noSurroundings } from '../corefile/parse.ts'
import type { Query } from '../message/query.ts'
import type { Reply } from '../message/reply.ts'
import { serverPlans } from '../plan/server-plans.ts'
import { createDnsServer } from './dns-server.ts'

/** A started server. */
export interface OfflineServer {
  /** One reply, several for a zone transfer, or none for a dropped query. */
  ask(query: Query): Promise<readonly Reply[]>
  close(): void
}

/** @throws Error when the Corefile is invalid, or one of `plugins` cannot start */
export function startOfflineServer(
  corefile: string,
  ports: Ports,
  plugins?: readonly PluginDefinition<unknown>[],
): OfflineServer {
  const plans = serverPlans(corefile, {
    fileName: 'Corefile',
    root: '',
    defaultPort: 53,
    surroundings: noSurroundings,
    plugins,
  })
  const errors = plans.problems.filter(({ severity }) => severity === 'error')
  if (errors.length > 0) throw new Error(errors.map(printCorefileProblem).join('\n'))
  const server = createDnsServer(plans.value, ports)
  const fail = (message: string): never => {
    server.close()
    throw new Error(message)
  }
  for (const { name, plugin } of server.blocks.flatMap((block) => block.plugins)) {
    const isOwn = plugins?.some((one) => one.name === name)
    if (isOwn && plugin.startError !== undefined) fail(`plugin/${name}: ${plugin.startError}`)
  }
  const listener =
    server.listeners.find(({ scheme }) => scheme === 'dns') ??
    fail('expected a Corefile with a server block for plain DNS')
  return {
    async ask(query) {
      const result = await listener.answer(query)
      if (result.kind === 'none') return []
      return result.kind === 'reply' ? [result.reply] : result.replies
    },
    close: server.close,
  }
}
