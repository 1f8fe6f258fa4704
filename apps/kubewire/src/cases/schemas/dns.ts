// Scenarios of `queries`. See test/conformance/cases/dns/README.md.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys } from './common.ts'
import { count, flag, text, texts, textsByName, word } from './values.ts'

const reply = mapping(
  {},
  {
    rcode: text,
    aa: flag,
    tc: flag,
    answer: texts,
    authority: texts,
    additional: texts,
    ordered: v.pipe(
      v.nullable(flag),
      v.transform((isOrdered) => isOrdered ?? false),
    ),
    answerCount: count,
    serial: v.picklist(['increased', 'same']),
  },
  { rejectsNull: true },
)

const queries = sequenceOf(
  mapping(
    { q: text, expect: assertion(reply, (one) => Object.keys(one).some((key) => key !== 'ordered')) },
    {
      transport: word(['udp', 'tcp']),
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
