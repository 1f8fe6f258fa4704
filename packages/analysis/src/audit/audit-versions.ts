// The version sections of `kubewire audit`. They list the behaviour changes since the versions of ingress-nginx,
// CoreDNS and kube-proxy that the cluster runs, limited to those that affect the input.

import { corefileOf, mountedFiles } from '../input/cluster-dns.ts'
import { inferMainController } from '../input/find-controller.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { markdownList } from '../report/escape.ts'
import { findIngressVersionChanges } from '../versions/ingress-changes.ts'
import {
  applicableVersionChanges,
  buildUpgradeAdvice,
  detectRunningVersions,
  printUpgradeAdvice,
  printVersion,
} from '../versions/running-version.ts'
import type { AuditEntry } from './audit-entry.ts'
import { proxyConfigurationsInObjects } from './audit-ipvs.ts'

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
  // Some changes apply only to certain configurations. `applicableVersionChanges` recognizes those by searching this text: the
  // Corefile and the files mounted with it, or the `mode` line of each kube-proxy configuration.
  const configTextsByProgram = {
    CoreDNS: [corefileOf(input.snapshot).text, ...Object.values(mountedFiles(input.snapshot))],
    'kube-proxy': proxyConfigurationsInObjects(input.objects).map(({ text }) => /\bmode"?:\s*\S+/.exec(text)?.[0]),
  }
  return (['ingress-nginx', 'CoreDNS', 'kube-proxy'] as const).flatMap((program) => {
    // If several versions run, use the oldest.
    const [version] = detectRunningVersions(
      program,
      input.objects,
      program === 'ingress-nginx' ? ingressNginxVersion : '',
    )
    const hasIngresses = program === 'ingress-nginx' && input.objects.some(({ kind }) => kind === 'Ingress')
    if (version === undefined)
      return hasIngresses ? { markdown: `Note: ${printVersion(program, version)}.\n`, entries: [] } : []
    const advice =
      program === 'ingress-nginx'
        ? [...findIngressVersionChanges(input, inferMainController(input, options), version)].map((changeAndObjects) =>
            buildUpgradeAdvice(...changeAndObjects),
          )
        : applicableVersionChanges(program, version, configTextsByProgram[program].join('\n')).map((change) =>
            buildUpgradeAdvice(change),
          )
    const lines = advice.map(printUpgradeAdvice)
    // An audit entry has a support status in Kubewire (`here`) and an equivalent in Gateway API (`elsewhere`), which is
    // empty for a version change. `version.source` is the workload or flag from which the version was read.
    const entry = { kind: 'behaviour', name: 'version-change', object: version.source, here: 'changed' } as const
    return {
      markdown: markdownList(`## Changes since ${program} ${version.number}`, lines),
      entries: lines.map((detail) => ({ ...entry, value: `${program} ${version.number}`, detail, elsewhere: '' })),
    }
  })
}
