// Marks the requests that the client's `qps` does not delay. The mark is not part of the public API.

import type { ClusterRequest } from './source.ts'

// A registered symbol, because a program may load both the CommonJS and the ES modules of this package.
const mark = Symbol.for('kubewire.unthrottled')

export function unthrottled(request: ClusterRequest): ClusterRequest {
  return Object.assign({ [mark]: true }, request)
}

export function isUnthrottled(request: ClusterRequest): boolean {
  return mark in request
}
