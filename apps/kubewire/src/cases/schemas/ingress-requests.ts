// The schema of the `requests` of an ingress scenario, a YAML test file of `kubewire test`. ingress.ts has the schema
// of the whole file. Each item describes a request to the ingress controller, and what must happen to it:
//
//     - { host: shop.example.org, path: /tea, expect: { status: 200, backend: tea } }
//
// `mapping` and `lenientMapping` take the required keys, and then the optional ones. An optional key whose value is
// null counts as absent, unless `rejectsNull` is set. `lenientMapping` also drops an optional key whose value is
// invalid and "blank" (null, `''`, `[]`, `{}`, `false` or `0`), unless `assertionKeys` lists that key.

import { mapping, mappingOf, scalar, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { hasContent, nonEmptyAssertion } from './common.ts'
import {
  boolean,
  caseInsensitiveEnum,
  dropBlankItems,
  integer,
  isBlank,
  isEmpty,
  lenientMapping,
  number,
  settingsByName,
  text,
  textList,
  textsByName,
  withNormalizer,
} from './values.ts'

const textOrTexts = v.union([textList, scalar], 'a string or a list of them')
/** One HTTP status, or a list of them. */
export const statusCodes = v.union([integer, dropBlankItems(sequenceOf(integer))], 'a status or a list of them')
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
    status: v.nullable(v.union([statusCodes, v.string()], 'a status, a list of them or a /regex/')),
    notStatus: statusCodes,
    backend: text,
    location: text,
    // `headers` is a synonym of `responseHeaders`.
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

/** The value of a `requests` key. */
export const requests = sequenceOf(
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
