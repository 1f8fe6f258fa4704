// Scenarios of `queries`. See test/conformance/cases/dns/README.md.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, count, fileKeys, flag, text, texts, textsByName } from './common.ts'

const records = sequenceOf(text)
const reply = mapping(
  {},
  {
    rcode: text,
    aa: flag,
    tc: flag,
    answer: records,
    authority: records,
    additional: records,
    ordered: flag,
    answerCount: count,
    serial: v.picklist(['increased', 'same']),
  },
  { rejectsNull: true },
)

const queries = sequenceOf(
  mapping(
    { q: text, expect: assertion(reply, (one) => Object.keys(one).some((key) => key !== 'ordered')) },
    {
      transport: v.picklist(['udp', 'tcp']),
      edns: mapping({}, { udpSize: count, do: flag, version: count }),
      client: text,
      unsure: flag,
      note: v.unknown(),
    },
  ),
)

/** A file. */
export const dnsSchema = mapping(
  {},
  {
    ...fileKeys,
    unsure: v.unknown(),
    corefile: text,
    files: textsByName,
    env: textsByName,
    serverAddresses: texts,
    noApiServer: flag,
    queries,
    steps: sequenceOf(mapping({}, { ...changeKeys, about: v.unknown(), queries })),
  },
) satisfies v.GenericSchema<unknown, Partial<DnsCase>>
