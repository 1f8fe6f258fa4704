// The schema of DNS scenario files (`queries`), which `kubewire test` validates against.
// test/conformance/cases/dns/README.md describes the keys.
//
// The schema accepts several spellings of a value. An "empty" value is null, `''`, `[]` or `{}`, and a "blank" is an
// empty value, `false` or `0`. `normalized(convert, schema)` converts a value before it validates it.
// `lenientMapping(required, optional)` drops an optional key whose value is blank and invalid, unless the key is listed
// in `assertions`. `presenceFlag` is a boolean for which `[]` and `{}` also mean true.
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

/** The expected DNS response. Every key is optional. */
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
 * A query without the `transport` key uses UDP. A key with a blank value means TCP, because existing scenarios that
 * leave it blank rely on an untruncated answer.
 */
const transport = normalized((value) => (isBlank(value) ? 'tcp' : value), keyword(['udp', 'tcp']))

/** The query's OPT record. `edns: true` adds one with default values, and so does any blank, even `false`. */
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
