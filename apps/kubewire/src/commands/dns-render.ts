// `kubewire dns render` prints the records of the cluster zones, except the reverse zones, in zone file format.

import { forwardLookupZones } from '@kubewire/analysis/internal'
import { type DnsRecord, printZone } from '@kubewire/dns-core'
import { type CliCommand, defineCommand } from '../command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, pluginFlags, startDnsSimulation } from '../input/dns-input.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { reportWithoutFailing } from '../output/report-problems.ts'
import { printTextOrJson, textOrJsonFlags } from '../output/text-or-json.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...dnsFlags,
  ...pluginFlags,
  ...textOrJsonFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '-f FILE [flags]',
  flags,
  run: async ({ values, output }) => {
    const input = await readInput(values, output)
    // `server` is an in-memory DNS server that holds the records of the input's objects.
    const { server, problems } = await startDnsSimulation(input, values, output)
    const zones = forwardLookupZones(server)
    server.close()
    output.writeStdout(
      printTextOrJson(
        values.output,
        () => zones.map(printZone).join('\n'),
        () => zones.map(({ zone, records }) => ({ zone, records: records.map(plainRecord) })),
      ),
    )
    // Errors in objects are printed, but do not fail the command. Unreadable input does.
    return reportWithoutFailing(output, [...input.problems, ...problems])
  },
})

function plainRecord(record: DnsRecord): object {
  return { ...record }
}
