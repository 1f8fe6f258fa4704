// The schema of ingress scenario files (`requests`), which `kubewire test` validates against.
// A scenario has a cluster, and assertions about how the ingress controller serves it:
//
//     manifests: [k8s]
//     requests:
//       - { host: shop.example.org, path: /tea, expect: { status: 200, backend: tea } }
//
// The project's conformance suite runs the same format against a real controller, and its
// docs/reference/scenarios.md and test/conformance/cases/ingress/README.md describe the keys.
//
// `mapping` and `lenientMapping` take the required keys, and then the optional ones. An optional key whose value is
// null counts as absent, unless `rejectsNull` is set. `lenientMapping` also drops an optional key whose value is
// invalid and "blank" (null, `''`, `[]`, `{}`, `false` or `0`), unless `assertionKeys` lists that key.

import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import type { IngressCase } from '@kubewire/nginx-gen/cases'
import * as v from 'valibot'
import { clusterChangeKeys, commonFileKeys, nonEmptyAssertion } from './common.ts'
import { requests, statusCodes } from './ingress-requests.ts'
import {
  blankAsEmptyMapping,
  boolean,
  caseInsensitiveEnum,
  dropBlankItems,
  integer,
  lenientMapping,
  number,
  presenceFlag,
  settingList,
  settingsByName,
  text,
  textList,
} from './values.ts'

/** Assertions about the generated nginx.conf. */
const config = mapping(
  {},
  {
    contains: textList,
    absent: textList,
    blocks: sequenceOf(mapping({ server: text }, { location: text, contains: textList, absent: textList })),
    absentDirectives: textList,
    serverOrder: textList,
    valid: boolean,
    maxBytes: number,
  },
)

/**
 * Objects for the admission webhook, each with the expected decision. The second form, a single mapping, needs the real
 * webhook server, so `kubewire test` skips it and the error message does not offer it.
 */
const admission = v.union(
  [
    sequenceOf(
      lenientMapping(
        {},
        {
          object: mappingOf(v.unknown()),
          reject: v.union([presenceFlag, v.literal('either')]),
          reason: text,
          // Instead of `object`: a malformed request to the webhook, and the status that it must get.
          rawBody: text,
          rawBodySize: integer,
          httpStatus: statusCodes,
        },
        { assertionKeys: ['object', 'httpStatus'] },
      ),
    ),
    mapping({ object: text }, { reject: boolean, reason: text }),
  ],
  'a list',
)

/** The schema of a whole ingress scenario file. */
export const ingressSchema = lenientMapping(
  {},
  {
    ...commonFileKeys,
    // For the conformance suite. `deviation` marks a scenario that ingress-nginx fails because of a bug, and
    // `platform` one that applies only on the named platform.
    deviation: v.unknown(),
    platform: v.unknown(),
    // The runner checks these flags as the daemon does.
    flags: settingList,
    env: settingsByName,
    // The key pairs to generate before the scenario starts.
    certificates: dropBlankItems(
      sequenceOf(
        lenientMapping(
          { name: text },
          { cn: text, dns: settingList, days: number, org: text, ca: boolean, issuer: text, client: boolean },
        ),
      ),
    ),
    // The simulated servers. The role `gate` is an authentication service, and with `refuse` nothing listens.
    backends: dropBlankItems(
      sequenceOf(
        lenientMapping(
          { name: text, address: text, port: integer },
          { role: caseInsensitiveEnum(['echo', 'gate', 'refuse', 'tcp-echo', 'udp-echo']) },
        ),
      ),
    ),
    requests,
    // Each step changes the cluster, and may assert whether nginx reloads and how it then answers.
    steps: sequenceOf(
      blankAsEmptyMapping(
        lenientMapping(
          {},
          { ...clusterChangeKeys, configMap: blankAsEmptyMapping(settingsByName), reload: boolean, requests },
          { assertionKeys: ['reload', 'requests'] },
        ),
      ),
    ),
    config: nonEmptyAssertion(config),
    admission,
    // `has` is a sample that must be exported. With `subset`, only the labels that it lists are compared.
    metrics: sequenceOf(mapping({}, { has: text, subset: boolean, type: text, absent: text })),
    // The expected `status.loadBalancer.ingress` of each named object.
    status: sequenceOf(mapping({ kind: text, name: text, loadBalancer: sequenceOf(v.unknown()) }, { namespace: text })),
    // Command lines with which the controller must fail to start, each with its error message.
    flagErrors: sequenceOf(mapping({ flags: textList, message: text }, {})),
    // Marks a security scenario, in which hostile objects must be either rejected or neutralized.
    safety: blankAsEmptyMapping(lenientMapping({}, { outcome: text, apiServerAccepts: boolean })),
  },
  { assertionKeys: ['requests', 'config', 'admission', 'metrics', 'status', 'flagErrors'] },
) satisfies v.GenericSchema<unknown, IngressCase>
