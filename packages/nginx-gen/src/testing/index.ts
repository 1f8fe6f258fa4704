// The entry point `@kubewire/nginx-gen/testing`: helpers that test how requests are served. They work with any test
// runner.

export { describeRequests } from './describe-requests.ts'
export { type IngressUnderTest, ingressOf } from './ingress-of.ts'
export { requestMatchers } from './match-request.ts'
export { readRequest } from './read-request.ts'
export type { ExpectedAnswer } from './request-row.ts'
export { requestTables } from './request-tables.ts'
