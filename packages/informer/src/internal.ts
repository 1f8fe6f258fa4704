// Wiring for the daemons. It may change in any release.

export { certificatesIn, checkName, systemAuthorities } from './client/transport/go-trust.ts'
export { wallMs } from './clock.ts'
