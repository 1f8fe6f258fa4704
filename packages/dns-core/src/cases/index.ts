// The entry point `@kubewire/dns-core/cases`, which reads and runs DNS test cases.

// The server under test
export { type CaseServer, type CaseServerBench, questionBytes } from './case-server.ts'
// Comparing replies
export { compareReply, readReply, type SeenReply, serialOf } from './compare-reply.ts'
export {
  type DnsCase,
  type DnsCaseQuery,
  type DnsCaseStep,
  type ExpectedReply,
  fillCorefile,
  isDnsCase,
} from './dns-case.ts'
export { createLibraryBench } from './library-bench.ts'
export { runDnsCase } from './run-dns-case.ts'
