// Translates the page's end-to-end trace into the arguments of `explain`, as `kubewire explain` passes them.

import type { Question } from '@kubewire/analysis'
import type { EntryPointOptions } from '@kubewire/analysis/internal/ui'
import type { ClusterDocument } from '../cluster-document.ts'
import { proxySettingsOf } from './engine-context.ts'
import type { ExplainTraceRequest } from './trace-request.ts'

export function explainOptionsOf(document: ClusterDocument): EntryPointOptions {
  const { flags, isComplete = false } = document
  const { ingressOptions: ingress = {}, corefile } = flags
  return {
    isComplete,
    private: document.private,
    reviewed: document.reviewed,
    ingress,
    proxy: proxySettingsOf(flags, ''),
    corefile,
    syntax: 'command',
    reusesEnvironments: true,
  }
}

export function explainArgumentsOf(
  document: ClusterDocument,
  { from, to, headers = [], via, backendIds, endsAtPods }: ExplainTraceRequest,
): readonly [Question, EntryPointOptions] {
  // `to` is `[METHOD] DESTINATION`, so the destination is the last word.
  const [destination = '', method = 'GET'] = to.split(/\s+/).reverse()
  const question = { from, to: destination, method, headers, namespace: document.namespace ?? '' }
  return [question, { ...explainOptionsOf(document), via, backendIds, endsAtPods }]
}
