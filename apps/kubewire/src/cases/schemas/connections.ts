// The schema of the YAML scenario files in which `kubewire test` checks connections end to end. Each assertion names a
// destination (`to`) and a client (`from`, by default one outside the cluster):
//
// - `connections`: the connection has the outcome under `expect`.
// - `requireLogin`: a request without credentials is rejected.
// - `isolated`: no network path exists.
//
// `mapping` and `lenientMapping` take the required keys, and then the optional ones. `mapping` treats an optional key
// with a null value as absent, unless `rejectsNull` is set. `lenientMapping` also drops an optional key with a blank,
// invalid value, except the keys listed in `assertionKeys`, because a dropped assertion would pass unnoticed.
import { mapping, sequenceOf } from '@kubewire/manifests/internal'
import * as v from 'valibot'
import { commonFileKeys } from './common.ts'
import { lenientMapping, settingsByName, text } from './values.ts'

// `partly` means that only some connections arrive, and `unknown` that the input is not enough to decide.
const verdict = v.picklist(['reaches', 'fails', 'partly', 'unknown'], 'reaches, fails, partly or unknown')
// `cause` is the object that is responsible for the verdict, and `backend` a Service that the request is routed to.
const expected = v.pipe(
  mapping({}, { verdict, cause: text, backend: text }, { rejectsNull: true }),
  v.check((expect) => expect.verdict !== undefined || expect.backend !== undefined, 'a verdict or a backend'),
)
const optionalRequestKeys = { note: v.unknown(), from: text, method: text, headers: settingsByName }

/** The schema of a whole file. */
export const connectionsSchema = lenientMapping(
  {},
  {
    ...commonFileKeys,
    connections: sequenceOf(
      lenientMapping({ to: text, expect: expected }, { ...optionalRequestKeys, credentials: sequenceOf(text) }),
    ),
    requireLogin: sequenceOf(mapping({ to: text }, optionalRequestKeys, { rejectsNull: true })),
    isolated: sequenceOf(mapping({ to: text }, { note: v.unknown(), from: text }, { rejectsNull: true })),
  },
  { assertionKeys: ['connections', 'isolated', 'requireLogin'] },
)

/** The validated content of a connections scenario. */
export type ConnectionsCase = v.InferOutput<typeof connectionsSchema>
