// The schema of DNS scenario files (`queries`), which `kubewire test` validates against.
// docs/reference/scenarios.md and test/conformance/cases/dns/README.md describe the keys.
//
// The schema accepts several spellings of a value. An "empty" value is null, `''`, `[]` or `{}`, and a "blank" is an
// empty value, `false` or `0`. `lenientMapping(required, optional)` drops an optional key whose value is blank and
// invalid, unless the key is listed in `assertionKeys`. `presenceFlag` is a boolean for which `[]` and `{}` also mean
// true.
import type { DnsCase } from '@kubewire/dns-core/cases'
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { clusterChangeKeys, commonFileKeys, nonEmptyAssertion } from './common.ts'
import {
  blankAsEmptyMapping,
  boolean,
  caseInsensitiveEnum,
  integer,
  isBlank,
  isEmpty,
  lenientMapping,
  presenceFlag,
  settingList,
  settingsByName,
  text,
  textList,
  withNormalizer,
} from './values.ts'

/** The expected DNS response. Every key is optional. */
const reply = mapping(
  {},
  {
    rcode: text,
    aa: boolean,
    tc: boolean,
    answer: textList,
    authority: textList,
    additional: textList,
    ordered: withNormalizer((value) => (isEmpty(value) ? false : value), boolean),
    answerCount: integer,
    serial: withNormalizer(
      (value) => (value === true || isBlank(value) ? 'increased' : value),
      caseInsensitiveEnum(['increased', 'same']),
    ),
  },
  { rejectsNull: true },
)

/**
 * A query without the `transport` key uses UDP. A key with a blank value means TCP, because existing scenarios that
 * leave it blank rely on an untruncated answer.
 */
const transport = withNormalizer((value) => (isBlank(value) ? 'tcp' : value), caseInsensitiveEnum(['udp', 'tcp']))

/** The query's OPT record. `edns: true` adds one with default values, and so does any blank, even `false`. */
const edns = withNormalizer(
  (value) => (value === true || isBlank(value) ? {} : value),
  lenientMapping(
    {},
    { udpSize: withNormalizer((value) => (isBlank(value) ? 0 : value), integer), do: presenceFlag, version: integer },
  ),
)

const queries = sequenceOf(
  lenientMapping(
    // `ordered` only modifies the comparison, so `expect` needs at least one other key.
    { q: text, expect: nonEmptyAssertion(reply, (expect) => Object.keys(expect).some((key) => key !== 'ordered')) },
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
    ...commonFileKeys,
    unsure: v.unknown(),
    corefile: text,
    files: settingsByName,
    env: settingsByName,
    serverAddresses: settingList,
    noApiServer: presenceFlag,
    queries,
    steps: sequenceOf(
      blankAsEmptyMapping(
        lenientMapping({}, { ...clusterChangeKeys, about: v.unknown(), queries }, { assertionKeys: ['queries'] }),
      ),
    ),
  },
  { assertionKeys: ['queries'] },
) satisfies v.GenericSchema<unknown, Partial<DnsCase>>
