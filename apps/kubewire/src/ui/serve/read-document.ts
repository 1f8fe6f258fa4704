// The input as the page gets it: without secrets, and as it was read; what manifests leave to the cluster is assumed
// in the page, where it is shown.

import * as crypto from 'node:crypto'
import { type Input, lint } from '@kubewire/analysis'
import { isReadKind, selectInput, unreadFindings } from '@kubewire/analysis/internal'
import { createKeyMatcher } from '@kubewire/nginx-gen'
import { UsageError } from '../../exit-code.ts'
import { type InputValues, pathsOf, readFiles } from '../../input/read-input.ts'
import type { Output } from '../../output/output.ts'
import type { ClusterDocument, DocumentFlags } from '../cluster-document.ts'
import { redactObject } from './redact-object.ts'

/**
 * Reads the files, or the cluster when there are none.
 *
 * @throws what `readFiles` and `readCluster` throw, and UsageError when both files and a cluster are named
 */
export async function readDocument(
  values: InputValues,
  flags: DocumentFlags,
  output: Output,
): Promise<Omit<ClusterDocument, 'generation'>> {
  const { context } = values
  const filename = pathsOf(values)
  const isCluster = filename.length === 0
  if (!isCluster && (context !== '' || values.kubeconfig !== '')) {
    throw new UsageError('expected files or a cluster, found both')
  }
  const read = isCluster ? await readObjects(values, output) : await readFiles(values, output)
  const input = selectInput(read, values)
  const { objects, problems, positions } = input
  const today = new Date().toISOString().slice(0, 10)
  const linted = lint(input, { ingress: { ...flags.ingressOptions, keyMatches: createKeyMatcher(crypto) }, today })
  const shown = objects.map(redactObject)
  return {
    source: isCluster
      ? context === ''
        ? 'the current cluster'
        : `context ${context}`
      : (values.environment?.name ?? filename.join(', ')),
    isCluster,
    objects: shown.filter(isReadKind),
    others: shown.filter((object) => !isReadKind(object)),
    problems,
    ...(input.partial === undefined ? {} : { partial: input.partial }),
    // The digest of a single value would give a short secret away.
    skipped: (input.skipped ?? []).map(({ values: _, ...rest }) => rest),
    positions: [...positions],
    today,
    findings: [...unreadFindings(linted.problems), ...linted.findings],
    flags,
  }
}

async function readObjects(values: InputValues, output: Output): Promise<Input> {
  // Loaded only then: files need no network.
  const { readClusterInput } = await import('../../input/read-cluster.ts')
  return readClusterInput(values, output)
}
