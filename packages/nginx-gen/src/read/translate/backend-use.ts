// Decides what an Ingress loses if one of its backends does not exist. The API requires a backend even for a redirect,
// so such Ingresses often name a placeholder.

import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { errorHandling } from '../annotations/default-backend.ts'
import { redirect } from '../annotations/redirect.ts'
import { rewrite } from '../annotations/rewrite.ts'
import { snippets } from '../annotations/snippets.ts'
import { featureOf } from '../model/annotation.ts'
import type { ParsedIngress } from './drafts.ts'

const absoluteUrl = /^(?:https?:\/\/|\$scheme)/
/** Matches the usual spellings of a regex that matches every path, such as `^` and `^/(.*)$`. */
const everyPath = /^\^?\/?(?:(?:\.\*|\(\/?\.\*\))\$?)?$/

/** Reports whether nginx is certain to answer every request for the Ingress itself. */
export function needsNoBackend({ features, isCanary, hosts, paths, ingress }: ParsedIngress): boolean {
  // A canary has the annotations of its main Ingress.
  if (isCanary) return false
  const { location, server } = featureOf(features, snippets)
  if (alwaysResponds(location)) return true
  // The rest does not apply to an Ingress without rules.
  if (hosts.length === 0) return false
  const { target = '', appRoot } = featureOf(features, rewrite)
  if (featureOf(features, redirect).target !== undefined || absoluteUrl.test(target) || alwaysResponds(server))
    return true
  return (
    appRoot !== undefined &&
    ingress.spec?.defaultBackend === undefined &&
    paths.every(({ location: { path, pathType } }) => path === '/' && pathType === 'Exact')
  )
}

/** Returns the `fallback` of the problem that a backend's Service does not exist. */
export function describeMissingBackend({ features, isCanary }: ParsedIngress): string {
  const { service, codes } = featureOf(features, errorHandling)
  const { location, server } = featureOf(features, snippets)
  const mayBeAnswered = isCanary || (service ?? codes ?? location ?? server) !== undefined
  return mayBeAnswered ? 'the backend gets no requests' : 'its requests are answered 503'
}

function alwaysResponds(snippet: string | undefined): boolean {
  for (const node of snippetDirectives(snippet)) {
    const [pattern = '', target = '', flag] = node.args
    const redirects = flag === 'permanent' || flag === 'redirect' || absoluteUrl.test(target)
    if (node.name === 'return' || (node.name === 'rewrite' && redirects && everyPath.test(pattern))) return true
    const maySkipRest = flattenDirectives([node]).some(
      ({ name, args }) => name === 'break' || (name === 'rewrite' && /^(?:break|last)$/.test(args[2] ?? '')),
    )
    if (maySkipRest) return false
  }
  return false
}
