// The schema of DNS scenario files (`queries`), which `kubewire test` validates against.
// test/conformance/cases/dns/README.md describes the keys. A "blank" is null, `''`, `[]`, `{}`, `false` or `0`; see
// values.ts.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys } from './common.ts'
import {
  count,
  flag,
  isBlank,
  isEmpty,
  normalized,
  orBlank,
  presenceFlag,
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
    ordered: normalized((value) => (isEmpty(value) ? false : value), flag),
    answerCount: count,
    serial: normalized(
      (value) => (value === true || isBlank(value) ? 'increased' : value),
      word(['increased', 'same']),
    ),
  },
  { rejectsNull: true },
)

/**
 * A blank means `tcp`, although the default is `udp`. Existing scenarios with a blank transport rely on an untruncated
 * answer.
 */
const transport = normalized((value) => (isBlank(value) ? 'tcp' : value), word(['udp', 'tcp']))

/** `edns: true` or a blank adds an OPT record with default values. */
const edns = normalized(
  (value) => (value === true || isBlank(value) ? {} : value),
  settings(
    {},
    { udpSize: normalized((value) => (isBlank(value) ? 0 : value), count), do: presenceFlag, version: count },
  ),
)

const queries = sequenceOf(
  settings(
    // `ordered` only modifies the comparison, so `expect` needs at least one other key.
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

/** The schema of a whole DNS scenario file. */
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
