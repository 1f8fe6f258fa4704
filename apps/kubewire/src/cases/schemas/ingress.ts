// The schema of ingress scenario files (`requests`), which `kubewire test` validates against.
// A scenario has a cluster, and assertions about how the ingress controller serves it:
//
//     manifests: [k8s]
//     requests:
//       - { host: shop.example.org, path: /tea, expect: { status: 200, backend: tea } }
//
// The project's conformance suite runs the same format against a real controller, and its
// test/conformance/cases/ingress/README.md describes every key. The schemas are built from these helpers:
//
// - `mapping(required, optional)` treats an optional key whose value is null as absent, unless `rejectsNull` is set.
// - `lenientMapping` also drops an optional key whose value is blank and invalid, unless `assertionKeys` lists that key. A
//   "blank" is null, `''`, `[]`, `{}`, `false` or `0`.
// - `blankAsEmptyMapping` reads a blank as `{}`, and `dropBlankItems` drops the blank items of a list.
// - `normalized(convert, schema)` converts alternative spellings before it validates.
// - `nonEmptyAssertion` rejects an expectation that would compare nothing.
// - `text`, `textList` and `textsByName` are a string, a list and a mapping of strings. `settingList` and
//   `settingsByName` also drop null entries. `integer` is an integer, and `presenceFlag` is a boolean for which `{}`
//   means true.

import { mapping, mappingOf, scalar, sequenceOf } from '@kubewire/manifests/internal'
import type { IngressCase } from '@kubewire/nginx-gen/cases'
import * as v from 'valibot'
import { clusterChangeKeys, commonFileKeys, hasContent, nonEmptyAssertion } from './common.ts'
import {
  blankAsEmptyMapping,
  boolean,
  caseInsensitiveEnum,
  dropBlankItems,
  integer,
  isBlank,
  isEmpty,
  lenientMapping,
  number,
  presenceFlag,
  settingList,
  settingsByName,
  text,
  textList,
  textsByName,
  withNormalizer,
} from './values.ts'

const textOrTexts = v.union([textList, scalar], 'a string or a list of them')
const statuses = v.union([integer, dropBlankItems(sequenceOf(integer))], 'a status or a list of them')
/** One end of a range. A blank means 0. */
const bound = withNormalizer((value) => (isBlank(value) ? 0 : value), number)
/** A `[min, max]` pair. `[5]` means at least 5. */
const range = withNormalizer(
  (value) => (Array.isArray(value) && value.length === 1 ? [...value, Number.MAX_SAFE_INTEGER] : value),
  v.strictTuple([bound, bound], '[least, most]'),
)
const ranges = mappingOf(range)

/** The request as the backend must receive it. `true` or an empty value asserts only that some backend receives it. */
const upstream = withNormalizer(
  (value) => (value === true || isEmpty(value) ? {} : value),
  mapping({}, { path: text, headers: textsByName, absentHeaders: textList }, { rejectsNull: true }),
)

/** The keys of a request's `expect`: what the client and the backends must observe. */
const responseAssertions = mapping(
  {},
  {
    status: v.nullable(v.union([statuses, v.string()], 'a status, a list of them or a /regex/')),
    notStatus: statuses,
    backend: text,
    location: text,
    responseHeaders: textsByName,
    headers: textsByName,
    absentHeaders: textList,
    upstream,
    // By header name, text that the backend must not receive.
    upstreamLacks: textsByName,
    // The last request that a named backend must have received, and the backends that must receive none.
    seen: sequenceOf(
      mapping({ backend: text }, { method: text, path: text, headers: textsByName, body: text, bodyEmpty: boolean }),
    ),
    notSeen: textList,
    // For a request with `repeat`: how often each backend and each status must occur, and whether one backend gets all.
    distribution: ranges,
    statuses: ranges,
    sameBackend: boolean,
    setCookie: sequenceOf(
      mapping(
        { name: text },
        {
          path: text,
          domain: text,
          maxAge: integer,
          sameSite: text,
          secure: boolean,
          httpOnly: boolean,
          has: textList,
          absent: textList,
        },
      ),
    ),
    tlsSubject: text,
    httpVersion: text,
    bodyLacks: textOrTexts,
    locationLacks: textOrTexts,
    // The outcome of a `tcp` or `udp` request.
    reply: text,
    refused: boolean,
  },
  { rejectsNull: true },
)

// Rejects an `expect` that compares nothing. An empty `upstream` counts, because it asserts that some backend gets the
// request. A `status` of null does not count, because it matches any status.
const expectedResponse = nonEmptyAssertion(
  responseAssertions,
  ({ upstream, status, ...rest }) => upstream !== undefined || hasContent([status ?? [], rest]),
)

const requests = sequenceOf(
  lenientMapping(
    { expect: expectedResponse },
    {
      method: text,
      scheme: caseInsensitiveEnum(['http', 'https']),
      host: text,
      path: text,
      headers: settingsByName,
      body: text,
      bodySize: integer,
      client: withNormalizer((value) => (isEmpty(value) ? '' : value), text),
      repeat: v.pipe(integer, v.minValue(1)),
      // The name of a cookie jar, which the scenario's requests can share.
      jar: text,
      sni: text,
      clientCert: text,
      rawPath: boolean,
      // The HTTP version, such as `2`.
      http: text,
      // Instead of an HTTP request: a TCP or UDP port, and the data to send to it.
      tcp: integer,
      udp: integer,
      send: text,
    },
  ),
)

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
          httpStatus: statuses,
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
    // The controller's command line, ConfigMap and environment variables.
    flags: settingList,
    configMap: settingsByName,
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
