// The `cancel` plugin: answers SERVFAIL if the later plugins do not finish within a timeout. It does not stop
// those plugins, and their late result is discarded.

import { parseGoDuration } from '@kubewire/kube-model'
import { optionalArgument } from '../chain/arity.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import { failed, type Outcome } from '../message/outcome.ts'
import { rcode } from '../message/record-types.ts'

/** CoreDNS's default, just above the 5 s after which a client's resolver usually gives up. */
const defaultTimeoutMs = 5001

export const cancel: PluginDefinition<{ readonly timeoutMs: number }> = definePlugin({
  name: 'cancel',
  summary: 'Answers SERVFAIL when a query exceeds a timeout.',
  syntax: '[TIMEOUT]',
  args: optionalArgument,
  properties: {},
  configure(input) {
    const token = input.directives[0]?.args[0]
    if (token === undefined) return { timeoutMs: defaultTimeoutMs }
    // `failPlain` rejects the Corefile but does not throw, so a value is still returned. Zero is invalid too.
    const timeoutMs = parseGoDuration(token.text)
    if (timeoutMs === undefined) input.failPlain(`invalid duration: ${JSON.stringify(token.text)}`)
    else if (timeoutMs <= 0) input.failPlain(`invalid negative duration: ${JSON.stringify(token.text)}`)
    return { timeoutMs: timeoutMs ?? defaultTimeoutMs }
  },
  create: ({ timeoutMs }, ports) => ({
    // This plugin never edits a reply and treats all names alike, so the server may answer repeated queries from stored
    // bytes without calling it.
    isTransparent: true,
    treatsAlike: () => true,
    handle(query, context) {
      const outcome = context.next(query)
      // The later plugins answered synchronously, so no timer is needed.
      if (!(outcome instanceof Promise)) return outcome
      return new Promise<Outcome>((resolve, reject) => {
        const cancelTimer = ports.schedule(timeoutMs, () =>
          resolve(failed(rcode.SERVFAIL, 'context deadline exceeded')),
        )
        outcome.then(
          (value) => {
            cancelTimer()
            resolve(value)
          },
          (cause: unknown) => {
            cancelTimer()
            reject(cause)
          },
        )
      })
    },
  }),
})
