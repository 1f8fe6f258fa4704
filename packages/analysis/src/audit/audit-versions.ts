import { resolveCluster } from '../cluster/resolve-cluster.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { markdownList } from '../report/escape.ts'
import {
  applicableVersionChanges,
  buildUpgradeAdvice,
  detectRunningVersions,
  printUpgradeAdvice,
  printVersion,
  type RunningVersion,
  type UpgradeAdvice,
} from '../versions/running-version.ts'
import type { AuditEntry } from './audit-entry.ts'
import { proxyConfigurationsInObjects } from './audit-ipvs.ts'
import { findIngressVersionChanges } from './ingress-changes.ts'

/** The changes of one program, both as a Markdown section and as audit entries. */
export interface VersionAudit {
  readonly markdown: string
  readonly entries: readonly AuditEntry[]
}

/**
 * Returns a section for each program whose running version is known. If the input has Ingresses but the version of
 * ingress-nginx is unknown, a note takes the place of its section.
 *
 * @param ingressNginxVersion - The ingress-nginx version that the user specified, or an empty string.
 */
export function auditVersions(
  input: Input,
  options: IngressOptions,
  ingressNginxVersion: string,
): readonly VersionAudit[] {
  const { corefile, files } = resolveCluster(input).dns()
  // Some changes apply only to certain configurations. `applicableVersionChanges` recognizes those by searching this
  // text: the Corefile and the files mounted with it, or the `mode` line of each kube-proxy configuration.
  const configTextsByProgram = {
    CoreDNS: [corefile.text, ...Object.values(files)],
    'kube-proxy': proxyConfigurationsInObjects(input.objects).map(({ text }) => /\bmode"?:\s*\S+/.exec(text)?.[0]),
  }
  return [
    ...auditIngressNginx(input, options, ingressNginxVersion),
    ...auditProgram('CoreDNS', input, configTextsByProgram.CoreDNS.join('\n')),
    ...auditProgram('kube-proxy', input, configTextsByProgram['kube-proxy'].join('\n')),
  ]
}

function auditIngressNginx(input: Input, options: IngressOptions, specifiedVersion: string): readonly VersionAudit[] {
  const program = 'ingress-nginx'
  const [oldestVersion] = detectRunningVersions(program, input.objects, specifiedVersion)
  if (oldestVersion === undefined) {
    const hasIngresses = input.objects.some(({ kind }) => kind === 'Ingress')
    return hasIngresses ? [{ markdown: `Note: ${printVersion(program, oldestVersion)}.\n`, entries: [] }] : []
  }
  const changes = findIngressVersionChanges(
    input,
    resolveCluster(input, { ingress: options }).replacement(),
    oldestVersion,
  )
  const advice = [...changes].map(([change, affectedObjects]) => buildUpgradeAdvice(change, affectedObjects))
  return [buildVersionAudit(program, oldestVersion, advice)]
}

function auditProgram(program: 'CoreDNS' | 'kube-proxy', input: Input, configText: string): readonly VersionAudit[] {
  const [oldestVersion] = detectRunningVersions(program, input.objects, '')
  if (oldestVersion === undefined) return []
  const changes = applicableVersionChanges(program, oldestVersion, configText)
  const advice = changes.map((change) => buildUpgradeAdvice(change))
  return [buildVersionAudit(program, oldestVersion, advice)]
}

function buildVersionAudit(program: string, version: RunningVersion, advice: readonly UpgradeAdvice[]): VersionAudit {
  const lines = advice.map(printUpgradeAdvice)
  // An audit entry has a support status in Kubewire (`here`) and an equivalent in Gateway API (`elsewhere`), which is
  // empty for a version change. `version.source` is the workload or flag from which the version was read.
  const entry = { kind: 'behaviour', name: 'version-change', object: version.source, here: 'changed' } as const
  return {
    markdown: markdownList(`## Changes since ${program} ${version.number}`, lines),
    entries: lines.map((detail) => ({ ...entry, value: `${program} ${version.number}`, detail, elsewhere: '' })),
  }
}
