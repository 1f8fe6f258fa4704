// Internal exports for the daemons. They may change in any release.

export { certificatesIn, checkName, systemAuthorities } from './client/transport/go-trust.ts'
export { wallMs } from './clock.ts'
