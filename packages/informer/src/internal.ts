// Internal exports for the daemons. They may change in any release.

export { errorOfStatus } from './api/watch-error.ts'
export {
  explainSmallKey,
  readSystemCaCertificates,
  serverNameOptions,
  splitPemCertificates,
  verifyHostname,
} from './client/transport/go-trust.ts'
export { systemClock, wallClockMs } from './clock.ts'
export { discoverGatewayKinds } from './gateway-kinds.ts'
export { exponentialBackoff } from './watch/backoff.ts'
