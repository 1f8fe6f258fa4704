// Lists the faults that a test can inject: ways for the API server to misbehave on purpose, to test how clients react.
// They are implemented in http/request-faults.ts, watch-faults.ts and mini-apiserver.ts.

/** What a fault affects: one request, one watch stream or the whole server. */
export type FaultScope = 'request' | 'watch' | 'server'

/**
 * Maps each fault to what it affects and a description of what the client sees. A bare number such as 410 is an HTTP
 * status code.
 *
 * `key=value` in a description names an option and its default. For example, `slowBody` has the options `chunk` and
 * `every`, which can be set as in `--fault slowBody,chunk=10,every=1s`.
 *
 * A frame is one event of a watch stream, so "after frames=0" means before the first event. The initial events are the
 * existing objects that a watch with `sendInitialEvents` starts with; a BOOKMARK event marks their end.
 */
export const faultKinds = {
  throttle: ['request', '429 in plain text, with `Retry-After` (retryAfter=1; 0 for none)'],
  serverError: ['request', 'status=500 (or 502, 503, 504), body=json, html or empty'],
  unauthorized: ['request', '401'],
  forbidden: ['request', '403'],
  // "By status" means that 410 is the HTTP status of the response. `gone`, below, sends it inside a watch stream.
  expired: ['request', '410 by status'],
  expirePage: ['request', '410 for a request with a page token'],
  tooLargeVersion: ['request', '504 with the cause ResourceVersionTooLarge'],
  garbage: ['request', '200 and a web page'],
  hang: ['request', 'no response'],
  refuseConnection: ['request', 'TCP reset instead of a response'],
  slowBody: ['request', 'the body in pieces of chunk=1 bytes every every=5ms'],
  ignoreLimit: ['request', 'everything in one page'],
  ignoreSelector: ['request', 'objects outside the selection, too'],
  clockSkew: ['request', 'a `Date` header that is off by by=1h'],
  dropWatch: ['watch', 'a clean end after frames=0'],
  reset: ['watch', 'TCP reset after frames=0'],
  stall: ['watch', 'silence without closing after frames=0'],
  halfFrame: ['watch', 'half of a frame, then a reset'],
  gone: ['watch', 'an ERROR frame 410, then the end'],
  futureVersion: ['watch', 'an ERROR frame 504 with the cause ResourceVersionTooLarge, then the end'],
  joinFrames: ['watch', 'two frames in one chunk'],
  splitFrames: ['watch', 'frames in chunks of chunk=1 bytes, also inside characters'],
  duplicateEvent: ['watch', 'an event twice'],
  staleEvent: ['watch', 'after an event, an older state of the same object'],
  reorder: ['watch', 'two events of different objects swapped'],
  missEvent: ['watch', 'an event withheld'],
  bookmarkOnly: ['watch', 'events withheld, bookmarks sent'],
  earlyEndBookmark: ['watch', 'the end of the initial events before they were sent'],
  noEndBookmark: ['watch', 'initial events that never end'],
  unknownType: ['watch', 'a frame of a type that does not exist'],
  wrongKind: ['watch', 'a frame with an object of another kind'],
  nullObject: ['watch', 'a frame without an object'],
  noVersion: ['watch', 'an object without a resource version'],
  tableFrame: ['watch', 'a Table that was not requested'],
  emptyLine: ['watch', 'an empty line'],
  badJson: ['watch', 'a line that is not valid JSON'],
  hugeLine: ['watch', 'a line of 20 MB'],
  restart: ['server', 'watch history lost, connections reset, unreachable for down=0s'],
  rollback: ['server', 'the state and version of by=1 versions ago, as after a restored backup'],
  compact: ['server', 'watch history lost'],
  dropConnections: ['server', 'every connection reset'],
} as const

/** The name of a fault. */
export type FaultKind = keyof typeof faultKinds

export function isFaultKind(name: string): name is FaultKind {
  return Object.hasOwn(faultKinds, name)
}

/** Returns whether a fault affects a request, a watch stream or the server. */
export function scopeOfFault(kind: FaultKind): FaultScope {
  return faultKinds[kind][0]
}
