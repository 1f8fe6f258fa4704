// Internal exports for the daemons. They may change in any release.

export {
  explainSmallKey,
  readSystemCaCertificates,
  serverNameOptions,
  splitPemCertificates,
  verifyHostname,
} from './client/transport/go-trust.ts'
export { wallClockMs } from './clock.ts'
