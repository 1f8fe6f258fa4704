// The schema of the conntrack keys in a step of a proxy scenario, a YAML test file of `kubewire test`. proxy.ts has the
// schema of the whole file.
//
// A step can create conntrack entries with either `conntrackTable` or `seed`, whose field names differ. Its `conntrack`
// asserts which of them kube-proxy keeps or deletes, and `remaining` lists the IDs that must be left.
//
// `mapping` and `lenientMapping` take the required keys, and then the optional ones.

import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { hasContent, nonEmptyAssertion, remarkKeys } from './common.ts'
import {
  caseInsensitiveEnum,
  dropBlankItems,
  integer,
  lenientMapping,
  scalarListOf,
  text,
  withDefaults,
} from './values.ts'

/** The protocol of a connection or a conntrack entry. */
export const protocol = v.pipe(
  text,
  v.check((name) => /^(?:tcp|udp|sctp|icmp|icmpv6)$/i.test(name), 'TCP, UDP or SCTP'),
)

/** The fields of an entry of `conntrackTable`. */
const conntrackTableKeys = {
  id: integer,
  protocol,
  origSrc: text,
  origSrcPort: integer,
  origDst: text,
  origPort: integer,
  replySrc: text,
  replyPort: integer,
}
/** The optional fields of an entry of `seed`. */
const optionalSeedKeys = { src: text, srcPort: integer }
/** The required fields of an entry of `seed`. */
const requiredSeedKeys = {
  protocol,
  origDst: text,
  origDstPort: integer,
  replySrc: text,
  replySrcPort: integer,
}

/** An entry of `conntrack` may use the field names of either `conntrackTable` or `seed`. */
const expectedEntryKeys = { ...conntrackTableKeys, ...requiredSeedKeys, ...optionalSeedKeys }

/** The expected outcome of one conntrack entry. Without `op`, it asserts that the entry is deleted. */
const conntrackOutcome = nonEmptyAssertion(
  lenientMapping(
    {},
    { op: caseInsensitiveEnum(['keep', 'delete']), ...remarkKeys, ...expectedEntryKeys },
    { assertionKeys: Object.keys(expectedEntryKeys) },
  ),
  ({ op, id, origDst }) => hasContent([op, id, origDst]),
)

/** The keys of a step that concern conntrack. */
export const conntrackStepKeys = {
  conntrackTable: sequenceOf(
    withDefaults({ origSrc: '0.0.0.0', origSrcPort: 0 }, mapping(conntrackTableKeys, remarkKeys)),
  ),
  seed: dropBlankItems(sequenceOf(lenientMapping(requiredSeedKeys, { ...remarkKeys, ...optionalSeedKeys }))),
  conntrack: sequenceOf(conntrackOutcome),
  remaining: scalarListOf(integer),
}
