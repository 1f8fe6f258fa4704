// The public API of @kubewire/analysis. Each main function takes manifests and returns the same result as the
// corresponding `kubewire` command.

// Why a connection works or fails

export { explain } from './explain/explain.ts'
export type { Arrival, Assumption, Cause, Diagnosis, Hop, Verdict } from './engine/hop.ts'
export { printDiagnosis } from './engine/print-diagnosis.ts'
export type { Question } from './engine/read-question.ts'
export type { ExplainOptions } from './engine/explain-context.ts'

// What a change affects

export { diff } from './diff/diff-all.ts'
export type { DiffResult } from './diff/diff-result.ts'
export { diffDns, diffProxy } from './diff/diff.ts'
export { diffIngress } from './diff/diff-ingress.ts'
export type { EffectChange, Witness } from './diff/report/effect.ts'
export { printChanges } from './diff/report/print-changes.ts'
export type { NetworkDiff } from './diff/report/network-diff.ts'
export { printDiff } from './diff/report/print-diff.ts'

// What is misconfigured, and what a migration changes

export { type LintOptions, type LintResult, lint } from './lint/lint.ts'
export { type FindingsFormat, printFindings } from './lint/print-findings.ts'
export type { RuleFinding } from './lint/rule-finding.ts'
export { type AuditResult, audit } from './audit/audit.ts'
export type { AuditEntry } from './audit/audit-entry.ts'
export { printAudit } from './audit/print-audit.ts'

// Tracing one DNS query, packet or HTTP request through one component

export { type DnsLookup, explainDns } from './trace/explain-dns.ts'
export { explainIngress, type HttpRequest } from './trace/explain-ingress.ts'
export { type Connection, explainProxy } from './trace/explain-proxy.ts'
export type { Explained } from './trace/explained.ts'
export type { NodeDetails } from './trace/trace-on-node.ts'

// Input and errors

export type { Corefile } from './cluster/corefile.ts'
export type { IngressOptions } from './input/ingress-input.ts'
export type { Input, Skipped } from './input/input.ts'
export type { ProxySettings } from './input/proxy-input.ts'
export { type CheckedObject, type ReadOptions, readManifests } from './input/read-manifests.ts'
export type { ManifestFile } from './input/repository-files.ts'
export { clusterInput, type Source } from './input/to-input.ts'
export { ArgumentError, InputError } from './errors.ts'
