// Builds the JSON document that `kubewire ui` serves: the input objects with secrets removed, and their lint findings.
// Manifests lack the addresses and endpoints that a cluster would assign. The browser makes those up later.

import * as crypto from 'node:crypto'
import { type Input, lint } from '@kubewire/analysis'
import {
  checkStatedLists,
  inputProblemFindings,
  isAnalysedKind,
  type StatedLists,
  selectInput,
} from '@kubewire/analysis/internal'
import { createKeyMatcher } from '@kubewire/nginx-gen'
import { UsageError } from '../../exit-code.ts'
import { type InputValues, inputPathsOf, readFiles } from '../../input/read-input.ts'
import type { Output } from '../../output/output.ts'
import type { ClusterDocument, DocumentFlags } from '../cluster-document.ts'
import { redactObject } from './redact-object.ts'
import type { ReadDocument } from './ui-source.ts'

/**
 * Builds the document from the files that the command line names, or from the cluster if it names none.
 *
 * @throws UsageError when both files and a cluster are named. Errors from reading the input are passed on.
 */
export async function readClusterDocument(
  values: InputValues & StatedLists & { readonly complete?: boolean },
  flags: DocumentFlags,
  output: Output,
): Promise<ReadDocument & Pick<Input, 'readPaths'>> {
  const { context } = values
  const paths = inputPathsOf(values)
  const isCluster = paths.length === 0
  if (!isCluster && (context !== '' || values.kubeconfig !== '')) {
    throw new UsageError('expected files or a cluster, found both')
  }
  const input = isCluster ? await readCluster(values, output) : await readFiles(values, output)
  const selection = { namespace: values.namespace, selector: values.selector }
  const { objects, problems, positions } = input
  const today = new Date().toISOString().slice(0, 10)
  // Lint runs before redaction, because it needs the Secrets: `keyMatches` checks a TLS key against its certificate.
  const linted = lint(selectInput(input, selection), {
    ingress: { ...flags.ingressOptions, keyMatches: createKeyMatcher(crypto) },
    today,
  })
  const redacted = objects.map(redactObject)
  const clusterName = context === '' ? 'the current cluster' : `context ${context}`
  const document = {
    source: isCluster ? clusterName : (values.environment?.name ?? paths.join(', ')),
    isCluster,
    isEnvironment: values.environment !== undefined,
    ...(values.complete && { isComplete: true }),
    ...checkStatedLists(values),
    // `objects` has the kinds that the DNS, proxy and ingress libraries read, and `others` the rest, such as workloads.
    objects: redacted.filter(isAnalysedKind),
    others: redacted.filter((object) => !isAnalysedKind(object)),
    ...placementsOf(input),
    selection,
    namespace: values.namespace || (values.environment?.namespace ?? input.namespace ?? ''),
    problems,
    // `partial` has the kinds that could not be listed in all namespaces of the cluster.
    ...(input.partial === undefined ? {} : { partial: input.partial }),
    // `skipped` lists what was not analysed, such as a remote chart. An item's `values` has a digest of each of its
    // values. Drop those, because a short secret could be guessed from its digest.
    skipped: (input.skipped ?? []).map(({ values: _, ...rest }) => rest),
    positions: [...positions],
    today,
    // `inputProblemFindings` reports the input that was unreadable, rejected or duplicated.
    findings: [...inputProblemFindings(linted.problems), ...linted.findings],
    flags,
  }
  return { document, positionOf: input.positionOf, readPaths: input.readPaths ?? [] }
}

function placementsOf({ objects, directories }: Input): Pick<ClusterDocument, 'placements'> {
  if (directories === undefined) return {}
  const placements = new Map(
    directories().flatMap(({ directory = '', cluster, objects: own }) =>
      own.map((object) => [object, { directory, cluster }] as const),
    ),
  )
  return { placements: objects.map((object) => placements.get(object) ?? { directory: '', cluster: undefined }) }
}

async function readCluster(values: InputValues, output: Output): Promise<Input> {
  // Imported on demand, because reading files does not need the API client.
  const { readClusterInput } = await import('../../input/read-cluster.ts')
  return readClusterInput(values, output, { readsWorkloads: true })
}
