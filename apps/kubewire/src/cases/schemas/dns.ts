// The schema of DNS scenario files (`queries`), which `kubewire test` validates against.
// test/conformance/cases/dns/README.md describes the keys. A "blank" is null, `''`, `[]`, `{}`, `false` or `0`; see
// values.ts.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys } from './common.ts'
import {
  boolean,
  count,
  isBlank,
  isEmpty,
  keyword,
  lenientMapping,
  normalized,
  orBlank,
  presenceFlag,
  settingsByName,
  settingTexts,
  text,
  texts,
} from './values.ts'

const reply = mapping(
  {},
  {
    rcode: text,
    aa: boolean,
    tc: boolean,
    answer: texts,
    authority: texts,
    additional: texts,
    ordered: normalized((value) => (isEmpty(value) ? false : value), boolean),
    answerCount: count,
    serial: normalized(
      (value) => (value === true || isBlank(value) ? 'increased' : value),
      keyword(['increased', 'same']),
    ),
  },
  { rejectsNull: true },
)

/**
 * A blank means `tcp`, although the default is `udp`. Existing scenarios with a blank transport rely on an untruncated
 * answer.
 */
const transport = normalized((value) => (isBlank(value) ? 'tcp' : value), keyword(['udp', 'tcp']))

/** `edns: true` or a blank adds an OPT record with default values. */
const edns = normalized(
  (value) => (value === true || isBlank(value) ? {} : value),
  lenientMapping(
    {},
    { udpSize: normalized((value) => (isBlank(value) ? 0 : value), count), do: presenceFlag, version: count },
  ),
)

const queries = sequenceOf(
  lenientMapping(
    // `ordered` only modifies the comparison, so `expect` needs at least one other key.
    { q: text, expect: assertion(reply, (expect) => Object.keys(expect).some((key) => key !== 'ordered')) },
    {
      transport,
      edns,
      client: text,
      unsure: boolean,
      note: v.unknown(),
    },
  ),
)

/** The schema of a whole DNS scenario file. */
export const dnsSchema = lenientMapping(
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
      orBlank(lenientMapping({}, { ...changeKeys, about: v.unknown(), queries }, { assertions: ['queries'] })),
    ),
  },
  { assertions: ['queries'] },
) satisfies v.GenericSchema<unknown, Partial<DnsCase>>
