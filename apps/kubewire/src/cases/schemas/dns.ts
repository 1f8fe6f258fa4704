// Scenarios of `queries`. See test/conformance/cases/dns/README.md.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys } from './common.ts'
import {
  count,
  flag,
  isBlank,
  isEmpty,
  orBlank,
  presenceFlag,
  respelt,
  settings,
  settingsByName,
  settingTexts,
  text,
  texts,
  word,
} from './values.ts'

const reply = mapping(
  {},
  {
    rcode: text,
    aa: flag,
    tc: flag,
    answer: texts,
    authority: texts,
    additional: texts,
    ordered: respelt((value) => (isEmpty(value) ? false : value), flag),
    answerCount: count,
    serial: respelt((value) => (value === true || isBlank(value) ? 'increased' : value), word(['increased', 'same'])),
  },
  { rejectsNull: true },
)

/** A blank is not the default: stored scenarios rely on its answer being whole, as over TCP. */
const transport = respelt((value) => (isBlank(value) ? 'tcp' : value), word(['udp', 'tcp']))

/** The key alone adds an OPT record. */
const edns = respelt(
  (value) => (value === true || isBlank(value) ? {} : value),
  settings({}, { udpSize: respelt((value) => (isBlank(value) ? 0 : value), count), do: presenceFlag, version: count }),
)

const queries = sequenceOf(
  settings(
    { q: text, expect: assertion(reply, (one) => Object.keys(one).some((key) => key !== 'ordered')) },
    {
      transport,
      edns,
      client: text,
      unsure: flag,
      note: v.unknown(),
    },
  ),
)

/** A file. */
export const dnsSchema = settings(
  {},
  {
    ...fileKeys,
    unsure: v.unknown(),
    corefile: text,
    files: settingsByName,
    env: settingsByName,
    serverAddresses: settingTexts,
    noApiServer: presenceFlag,
    queries,
    steps: sequenceOf(
      orBlank(settings({}, { ...changeKeys, about: v.unknown(), queries }, { assertions: ['queries'] })),
    ),
  },
  { assertions: ['queries'] },
) satisfies v.GenericSchema<unknown, Partial<DnsCase>>
