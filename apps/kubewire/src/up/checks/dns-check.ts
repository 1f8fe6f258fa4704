// Builds a check that sends a DNS query to the demo cluster of `kubewire up`, and compares the output with `expected`.
// The check runs dig in the network namespace `client`. If dig is not installed, the context provides a built-in
// client, `queryDns`, which is used instead.

import { queryOf, rrType } from '@kubewire/dns-core'
import { printRecord, rcodeName } from '@kubewire/dns-core/internal'
import { demoNetwork } from '../plan.ts'
import { type DemoCheck, type ProgramCheckOptions, programCheck } from './check.ts'

/** How the query is sent, and what is compared. */
export interface DnsCheckOptions extends ProgramCheckOptions {
  readonly usesTcp?: boolean
  /** Whether to compare the response code instead of the records. */
  readonly comparesResponseCode?: boolean
}

type DnsQuestion = readonly [name: string, type?: 'A' | 'AAAA' | 'SRV' | 'PTR']

/**
 * Returns a check whose output has the data of one record per line, as `dig +short` prints it. With
 * `comparesResponseCode`, the output is the response code instead, and `options.reduceOutput` (a filter applied before
 * comparing) is ignored.
 */
export function dnsCheck(
  name: string,
  question: DnsQuestion,
  expected: string | RegExp,
  options: DnsCheckOptions = {},
): DemoCheck {
  const [dnsName, type = 'A'] = question
  const { usesTcp = false, comparesResponseCode = false, reduceOutput } = options
  const flags = [...(comparesResponseCode ? ['+noall', '+comments'] : ['+short']), ...(usesTcp ? ['+tcp'] : [])]
  const command = ['dig', ...flags, `@${demoNetwork.dnsServiceIp}`, dnsName, type] as const
  const dig = programCheck(
    name,
    'client',
    command,
    expected,
    comparesResponseCode ? { reduceOutput: responseCodeOf } : options,
  )
  return {
    ...dig,
    isDnsQuery: true,
    describeAction: (context) => (context.queryDns === undefined ? dig.describeAction(context) : `${dnsName} ${type}`),
    perform: async (context) => {
      if (context.queryDns === undefined) return dig.perform(context)
      const reply = await context.queryDns(queryOf(dnsName, rrType[type]), usesTcp)
      // A string is an error message.
      if (typeof reply === 'string') return reply
      if (comparesResponseCode) return rcodeName(reply.rcode)
      // A record's data is the last of its tab-separated fields.
      const records = reply.answer.map((record) => printRecord(record, '\t').split('\t').at(-1)).join('\n')
      // 0 stands for the exit code of a successful dig.
      return reduceOutput?.(records, 0) ?? records
    },
  }
}

function responseCodeOf(output: string): string {
  return /status: (\w+)/.exec(output)?.[1] ?? output
}
