// Parses the `Retry-After` header (RFC 9110, 10.2.3). kube-apiserver sends a number of seconds, but proxies in front of
// it may send a date.

const httpDatePattern = /^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun), \d{2} [A-Z][a-z]{2} \d{4} \d{2}:\d{2}:\d{2} GMT$/

/**
 * Returns the number of seconds to wait, or 0 if the header is missing, invalid or in the past.
 *
 * @param dateHeader - the response's `Date` header; a date is measured against it, because the two clocks may differ
 * @param nowMs - the local time, used if the response has no `Date` header
 */
export function parseRetryAfter(text: string | undefined, dateHeader: string | undefined, nowMs: number): number {
  const trimmed = text?.trim() ?? ''
  if (/^\d+(?:\.\d+)?$/.test(trimmed)) return Number(trimmed)
  const untilMs = parseHttpDateMs(trimmed)
  if (untilMs === undefined) return 0
  return Math.max(0, (untilMs - (parseHttpDateMs(dateHeader) ?? nowMs)) / 1000)
}

function parseHttpDateMs(text: string | undefined): number | undefined {
  if (text === undefined || !httpDatePattern.test(text)) return undefined
  const ms = Date.parse(text)
  return Number.isNaN(ms) ? undefined : ms
}
