// Scenarios of `requests`. See test/conformance/cases/ingress/README.md.

import { mapping, mappingOf, sequenceOf } from '@kubewire/manifests/internal'
import type { IngressCase } from '@kubewire/nginx-gen/cases'
import * as v from 'valibot'
import { assertion, changeKeys, fileKeys, hasContent } from './common.ts'
import { count, flag, number, text, texts, textsByName, word } from './values.ts'

const statuses = v.union([count, sequenceOf(count)], 'a status or a list of them')
const ranges = mappingOf(v.strictTuple([number, number], '[least, most]'))

const response = mapping(
  {},
  {
    status: v.nullable(v.union([statuses, v.string()], 'a status, a list of them or a /regex/')),
    notStatus: statuses,
    backend: text,
    location: text,
    responseHeaders: textsByName,
    headers: textsByName,
    absentHeaders: texts,
    upstream: mapping({}, { path: text, headers: textsByName, absentHeaders: texts }, { rejectsNull: true }),
    upstreamLacks: textsByName,
    seen: sequenceOf(
      mapping({ backend: text }, { method: text, path: text, headers: textsByName, body: text, bodyEmpty: flag }),
    ),
    notSeen: texts,
    distribution: ranges,
    statuses: ranges,
    sameBackend: flag,
    setCookie: sequenceOf(
      mapping(
        { name: text },
        {
          path: text,
          domain: text,
          maxAge: count,
          sameSite: text,
          secure: flag,
          httpOnly: flag,
          has: texts,
          absent: texts,
        },
      ),
    ),
    tlsSubject: text,
    httpVersion: text,
    bodyLacks: texts,
    locationLacks: texts,
    reply: text,
    refused: flag,
  },
  { rejectsNull: true },
)

// An empty `upstream` asserts that some backend gets the request, and a `status` of null is any status.
const expected = assertion(
  response,
  ({ upstream, status, ...rest }) => upstream !== undefined || hasContent([status ?? [], rest]),
)

const requests = sequenceOf(
  mapping(
    { expect: expected },
    {
      method: text,
      scheme: word(['http', 'https']),
      host: text,
      path: text,
      headers: textsByName,
      body: text,
      bodySize: count,
      client: text,
      repeat: v.pipe(count, v.minValue(1)),
      jar: text,
      sni: text,
      clientCert: text,
      rawPath: flag,
      http: text,
      tcp: count,
      udp: count,
      send: text,
    },
  ),
)

const config = mapping(
  {},
  {
    contains: texts,
    absent: texts,
    blocks: sequenceOf(mapping({ server: text }, { location: text, contains: texts, absent: texts })),
    absentDirectives: texts,
    serverOrder: texts,
    valid: flag,
    maxBytes: count,
  },
)

const admission = v.union(
  [
    sequenceOf(
      mapping(
        {},
        {
          object: mappingOf(v.unknown()),
          reject: v.union([flag, v.literal('either')]),
          reason: text,
          rawBody: text,
          rawBodySize: count,
          httpStatus: statuses,
        },
      ),
    ),
    mapping({ object: text }, { reject: flag, reason: text }),
  ],
  'a list',
)

/** A file. */
export const ingressSchema = mapping(
  {},
  {
    ...fileKeys,
    deviation: v.unknown(),
    platform: v.unknown(),
    flags: texts,
    configMap: textsByName,
    env: textsByName,
    certificates: sequenceOf(
      mapping({ name: text }, { cn: text, dns: texts, days: number, org: text, ca: flag, issuer: text, client: flag }),
    ),
    backends: sequenceOf(
      mapping(
        { name: text, address: text, port: count },
        { role: word(['echo', 'gate', 'refuse', 'tcp-echo', 'udp-echo']) },
      ),
    ),
    requests,
    steps: sequenceOf(mapping({}, { ...changeKeys, configMap: textsByName, reload: flag, requests })),
    config: assertion(config),
    admission,
    metrics: sequenceOf(mapping({}, { has: text, subset: flag, type: text, absent: text })),
    status: sequenceOf(mapping({ kind: text, name: text, loadBalancer: sequenceOf(v.unknown()) }, { namespace: text })),
    flagErrors: sequenceOf(mapping({ flags: texts, message: text }, {})),
    safety: mapping({}, { outcome: text, apiServerAccepts: flag }),
  },
) satisfies v.GenericSchema<unknown, IngressCase>
