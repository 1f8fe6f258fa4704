// Parses and renders the annotations `mirror-target`, `mirror-host` and `mirror-request-body`. nginx sends a copy of
// every request to the target and ignores the response. A group of related annotations is a *family*.
// Source: ingress-nginx 1.15 annotations/mirror.

import { hashText } from '../../language/encoding/hash.ts'
import { block, directive, interpolated, literal } from '../../language/syntax/node.ts'
import { bytesOf, hostWithVariables, onOff, textMatching } from '../../language/values/values.ts'
import { renderSubrequest, whyForbiddenUrl } from '../destinations/subrequest.ts'
import { defineAnnotation, featureOf } from '../model/annotation.ts'
import type { BuiltInFamily } from '../model/built-in-family.ts'
import { at, inHttp, inServer } from '../model/placed-output.ts'
import { luaLoopProtectionHook } from './lua-directives.ts'
import { proxy } from './proxy.ts'
import { requireKnownVariables } from './variables.ts'

/** The URL and Host header of mirrored requests, and whether they include the body. */
export interface Mirror {
  readonly target: string
  readonly host: string
  readonly withBody: boolean
}

// The fields of an annotation's definition (read/model/annotation.ts has all of them):
// - `invalid`: the effect of a malformed value: `ignore` it, or `refuse` the whole Ingress.
// - `access`: `harmless` if a change cannot affect who is admitted; otherwise, whether `kubewire diff` simulates it.
// - `risk`: the Ingress is rejected if this is above the ConfigMap's `annotations-risk-level`.
// - `fallback` (the default), `tier` (1 is common, 3 is rare) and `gatewayApi` (the Gateway API equivalent, or empty)
//   are documentation.
const mirrorTarget = defineAnnotation({
  names: ['mirror-target'],
  access: 'not-simulated',
  group: 'other',
  scope: 'ingress',
  risk: 'High',
  value: textMatching(
    /^https?:\/\/(?![Uu][Nn][Ii][Xx]:)[A-Za-z0-9\-._~[\]:]+(?:[/?][A-Za-z0-9\-._~/:?&=,%+${}]*|\$(?:request_)?uri[\w$?&=]*)?$/,
    'an http or https URL',
  ),
  // With an invalid value, ingress-nginx writes a `mirror` directive without its location. Rejecting the Ingress avoids
  // that broken configuration.
  invalid: 'refuse',
  fallback: 'no mirroring',
  summary: 'URL that every request is mirrored to, usually with $request_uri',
  tier: 2,
})

const mirrorHost = defineAnnotation({
  names: ['mirror-host'],
  access: 'not-simulated',
  group: 'other',
  scope: 'ingress',
  risk: 'High',
  value: hostWithVariables,
  invalid: 'refuse',
  fallback: 'the host of the target',
  summary: 'Host header of the mirrored request',
  tier: 3,
})

const mirrorRequestBody = defineAnnotation({
  names: ['mirror-request-body'],
  access: 'not-simulated',
  group: 'other',
  scope: 'ingress',
  risk: 'Low',
  value: onOff,
  invalid: 'ignore',
  fallback: 'on',
  summary: 'mirrors the request body',
  tier: 3,
})

/**
 * The annotation family for request mirroring. `resolve` reads the annotations, and returns `undefined` if the target
 * is missing, invalid or forbidden. `render` turns the result into nginx directives.
 */
export const mirror: BuiltInFamily<Mirror | undefined> = {
  name: 'mirror',
  annotations: [mirrorTarget, mirrorHost, mirrorRequestBody],
  gatewayApi: 'HTTPRoute: RequestMirror filter',
  changesBackends: () => false,
  protections: () => ({}),
  resolve: (read, context) => {
    // `requireKnownVariables` rejects the Ingress if the value uses an unknown nginx variable.
    const target = requireKnownVariables(mirrorTarget, read(mirrorTarget), context)
    const annotatedHost = requireKnownVariables(mirrorHost, read(mirrorHost), context)
    const withBody = read(mirrorRequestBody) !== 'off'
    if (target === undefined) return undefined
    // A target on loopback, a link-local address or one of the controller's own ports is forbidden.
    const forbiddenReason = whyForbiddenUrl(target, 'mirror', context.options)
    if (forbiddenReason !== undefined) {
      context.warn(mirrorTarget, forbiddenReason, 'requests are not mirrored')
      return undefined
    }
    return { target, host: annotatedHost ?? hostOf(target), withBody }
  },
  render: (value, context) => {
    if (value === undefined) return []
    const { target: url, host } = value
    // The `proxy_pass` for the mirror's location, and a `map` for the `http` block that validates `$mirror_target`.
    const subrequest = renderSubrequest(
      { purpose: 'mirror', url, sniHost: hostOf(url), headerValues: [host], skipsDestinationPolicy: false },
      context,
    )
    // The mirrored location has checked the size. The subrequest would check it again, against nginx's default.
    const maxBodyBytes = bytesOf(featureOf(context.location.features, proxy).bodySize)
    const takesLargeBodies = maxBodyBytes === 0 || maxBodyBytes > bytesOf('1m')
    // Locations with equal settings share one internal location.
    const path = `/_mirror-${hashText(JSON.stringify(value))}${takesLargeBodies ? '-large' : ''}`
    return [
      // These two directives go into the Ingress path's own location, in the section named `variables`.
      at('variables', directive('mirror', path), directive('mirror_request_body', value.withBody ? 'on' : 'off')),
      inHttp(subrequest.http),
      inServer(
        block(
          'location',
          ['=', literal(path)],
          [
            directive('internal'),
            ...(takesLargeBodies ? [directive('client_max_body_size', 0)] : []),
            ...luaLoopProtectionHook('mirror', context.options),
            ...(value.withBody ? [] : [directive('proxy_pass_request_body', 'off')]),
            directive('proxy_set_header', 'Host', interpolated(value.host)),
            ...(value.withBody ? [] : [directive('proxy_set_header', 'Content-Length', literal(''))]),
            directive('set', '$mirror_target', interpolated(value.target)),
            ...subrequest.location,
          ],
        ),
      ),
    ]
  },
}

function hostOf(url: string): string {
  return /^https?:\/\/(\[[^\]]*\]|[^/:?$]+)/.exec(url)?.[1] ?? ''
}
