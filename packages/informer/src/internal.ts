// Internal exports for the daemons. They may change in any release.

export { readSystemCaCertificates, splitPemCertificates, verifyHostname } from './client/transport/go-trust.ts'
export { wallClockMs } from './clock.ts'
