// The validating admission webhook, which the controller starts if `--validating-webhook` is set. This file handles
// HTTPS and the AdmissionReview format; `@kubewire/nginx-gen` decides whether an Ingress, HTTPRoute or GRPCRoute is
// admitted.
// Source: ingress-nginx 1.15 internal/admission/controller.

import { readFile } from 'node:fs/promises'
import {
  type EndpointReply,
  type EndpointRequest,
  type Endpoints,
  type Log,
  serveEndpoints,
  systemClock,
  watchFile,
} from '@kubewire/daemon-kit'
import { createHttpBudget } from '@kubewire/daemon-kit/internal'
import type { ClusterSnapshot, Ingress } from '@kubewire/kube-model'
import { type GatewayRoute, gatewayGroup, withoutGatewayKinds } from '@kubewire/kube-model/gateway'
import type { ExtendedOptions } from '@kubewire/nginx-gen'
import type { Admission } from '@kubewire/nginx-gen/internal'
import {
  admitRoute,
  admitWithOwnershipCheck,
  type HostClaimant,
  withTemporaryCaches,
} from '@kubewire/nginx-gen/internal'
import { merge } from 'rxjs'
import { checkKeyMatchesCertificate } from './certificates/trust.ts'
import type { ReviewSecrets } from './cluster/review-secrets.ts'
import type { AdmissionCost } from './metrics/metrics.ts'

/** The settings and dependencies of the webhook. */
export interface AdmissionWebhookOptions {
  /** The listen address, as `address:port` or `:port`. */
  readonly listenAddress: string
  readonly certificateFile: string
  readonly keyFile: string
  /** Returns the cluster state to check the Ingress against. It may omit the Ingresses that cannot conflict with it. */
  readonly snapshot: (ingress: Ingress) => ClusterSnapshot
  /**
   * Returns the reason why `--host-ownership` rejects `claimant`, an Ingress or route with the host names that it asks
   * for. For example, another namespace may own one of them. Returns `undefined` if the object may use them all.
   */
  readonly ownershipError: (claimant: HostClaimant) => string | undefined
  /** Returns the Secrets for a new review. They replace those of `snapshot`, which would keep every name. */
  readonly secretsForReview: () => ReviewSecrets
  readonly controllerOptions: Partial<ExtendedOptions>
  /** Called after each check of an Ingress, to update the metrics. */
  readonly onIngressChecked: (
    outcome: 'success' | 'error',
    namespace: string,
    name: string,
    cost: AdmissionCost,
  ) => void
  readonly log: Log
}

// Larger requests are rejected before they are parsed (CVE-2026-24514).
const maxReviewBytes = 9 * 1024 * 1024 - 1
// `{},` is three bytes of JSON, but about 64 once parsed, so the number of values is limited too.
const maxReviewValues = 400_000
const parsedValueBytes = 64
/** The API server's limit for an object's annotations (apimachinery, `TotalAnnotationSizeLimitB`). */
const maxAnnotationsLength = 256 * 1024
/** An Ingress with as many hosts and paths as the controller serves has about 70,000. */
const maxSpecValues = 100_000
const objectTooLarge: EndpointReply = {
  status: 413,
  body: `expected at most ${maxAnnotationsLength} bytes of annotations, and ${maxSpecValues} values in spec\n`,
}
const maxLoggedLength = 2048
/** Room for the largest review as bytes, as text and parsed. */
const minBudgetBytes = 48 * 1024 * 1024

/** Starts the HTTPS server. The certificate and key are reloaded when either file changes. */
export async function serveAdmission(webhook: AdmissionWebhookOptions): Promise<Endpoints> {
  const { address, port } = splitListenAddress(webhook.listenAddress)
  const endpoints = await serveEndpoints({
    address,
    port,
    tls: await readKeyPair(webhook),
    maxBodyBytes: maxReviewBytes,
    budget: createHttpBudget({ minBytes: minBudgetBytes }),
    log: webhook.log,
    routes: { '/': (request) => answerReview(request, webhook) },
  })
  const certificateWatch = merge(watchFile(webhook.certificateFile), watchFile(webhook.keyFile)).subscribe(() => {
    readKeyPair(webhook)
      .then((pair) => {
        checkKeyMatchesCertificate(pair)
        endpoints.setTls(pair)
      })
      .catch((error: unknown) =>
        webhook.log.warn('failed to load the webhook certificate, keeping the previous one', { error: String(error) }),
      )
  })
  return {
    ...endpoints,
    close: () => {
      certificateWatch.unsubscribe()
      return endpoints.close()
    },
  }
}

/** The fields of an AdmissionReview that the webhook reads. */
interface AdmissionReview {
  readonly apiVersion?: string
  readonly kind?: string
  readonly request?: {
    readonly uid?: string
    readonly kind?: { readonly group?: string; readonly kind?: string }
    readonly object?: Ingress
    /** The version that an update replaces. It is null for a new object. */
    readonly oldObject?: Ingress | null
  }
}

async function answerReview(
  { body, reserve = () => true }: EndpointRequest,
  webhook: AdmissionWebhookOptions,
): Promise<EndpointReply> {
  const values = countJsonValues(body)
  if (values > maxReviewValues)
    return { status: 413, body: `expected an AdmissionReview with at most ${maxReviewValues} values\n` }
  const review = parseReview(body)
  const { uid, kind, object, oldObject } = review?.request ?? {}
  const hasRequest = uid !== undefined && object !== undefined && object !== null
  if (review === undefined || !hasRequest) {
    return { status: 400, body: 'expected an AdmissionReview with a request\n' }
  }
  if (isTooLargeToCheck(object)) return objectTooLarge
  const isRoute = kind?.kind === 'HTTPRoute' || kind?.kind === 'GRPCRoute'
  if (isRoute && kind.group === gatewayGroup) {
    const route = { ...(object as GatewayRoute), kind: kind.kind }
    // The argument of `snapshot` only selects which Ingresses to include. There is none here, so pass an empty one.
    const snapshot = { ...webhook.snapshot({}), secrets: webhook.secretsForReview().collection }
    return buildReviewResponse(
      review,
      uid,
      withTemporaryCaches(() => admitRoute(snapshot, route, webhook.controllerOptions, webhook.ownershipError)),
    )
  }
  if (kind?.kind !== 'Ingress' || kind.group !== 'networking.k8s.io') {
    return buildReviewResponse(review, uid, {
      isAllowed: false,
      message: `expected an Ingress, got ${kind?.group}/${kind?.kind}`,
      warnings: [],
      configBytes: 0,
    })
  }
  // An oversized Ingress that is already stored can be replaced by a smaller one.
  const previous = oldObject && !isTooLargeToCheck(oldObject) ? oldObject : undefined
  const parsedBytes = body.length + values * parsedValueBytes
  const admission = await checkIngress(object, previous, webhook, { parsedBytes, reserve })
  return buildReviewResponse(review, uid, admission)
}

/** Checks an Ingress against the other Ingresses of the cluster, updates the metrics, and logs a rejection. */
async function checkIngress(
  object: Ingress,
  previous: Ingress | undefined,
  webhook: AdmissionWebhookOptions,
  { parsedBytes, reserve }: { readonly parsedBytes: number; readonly reserve: (bytes: number) => boolean },
): Promise<Admission> {
  const { collection: secrets, hasMissing, readMissing } = webhook.secretsForReview()
  const admit = (): Admission =>
    withTemporaryCaches(() =>
      admitWithOwnershipCheck(
        { ...withoutGatewayKinds(webhook.snapshot(object)), secrets },
        { ingress: object, previous },
        webhook.controllerOptions,
        webhook.ownershipError,
      ),
    )
  const startMs = systemClock.nowMs()
  let lastCheckStartMs = startMs
  let admission = admit()
  // The first check may have looked up Secrets that are not cached. If so, read them and check again.
  // Only a review that waits is charged for its parsed form, because the others are checked one at a time.
  if (hasMissing() && reserve(parsedBytes)) {
    await readMissing(reserve)
    lastCheckStartMs = systemClock.nowMs()
    admission = admit()
  }
  const endMs = systemClock.nowMs()
  const { namespace = '', name = '' } = object.metadata ?? {}
  webhook.onIngressChecked(admission.isAllowed ? 'success' : 'error', namespace, name, {
    ingressCount: webhook.snapshot(object).ingresses.size,
    checkSeconds: (endMs - lastCheckStartMs) / 1000,
    totalSeconds: (endMs - startMs) / 1000,
    configBytes: admission.configBytes,
  })
  if (!admission.isAllowed)
    webhook.log.warn('the admission webhook rejected an Ingress', {
      ingress: `${namespace}/${name}`.slice(0, maxLoggedLength),
      reason: admission.message.slice(0, maxLoggedLength),
    })
  return admission
}

/** A check takes up to a hundred times the memory of the object's text, for example to parse a snippet. */
function isTooLargeToCheck({ metadata, spec = {} }: Ingress): boolean {
  const annotations = Object.entries(metadata?.annotations ?? {})
  const annotationsLength = annotations.reduce((sum, [name, value]) => sum + name.length + String(value).length, 0)
  return annotationsLength > maxAnnotationsLength || countJsonValues(JSON.stringify(spec)) > maxSpecValues
}

/** Returns an upper bound: every nested value follows one of these characters, which strings may contain too. */
function countJsonValues(text: string): number {
  let count = 0
  for (const opener of '{[,') for (let at = text.indexOf(opener); at >= 0; at = text.indexOf(opener, at + 1)) count++
  return count
}

function parseReview(body: string): AdmissionReview | undefined {
  try {
    const review = JSON.parse(body) as unknown
    return typeof review === 'object' && review !== null ? (review as AdmissionReview) : undefined
  } catch {
    return undefined
  }
}

function buildReviewResponse(
  review: AdmissionReview,
  uid: string,
  { isAllowed, message, warnings }: Admission,
): EndpointReply {
  const status = { status: 'Failure', message, reason: 'BadRequest', code: 400 }
  const response = {
    uid,
    allowed: isAllowed,
    ...(isAllowed ? {} : { status }),
    ...(warnings.length === 0 ? {} : { warnings }),
  }
  const body = JSON.stringify({
    apiVersion: review.apiVersion ?? 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    response,
  })
  // The API server keeps an idle connection longer than this server does, and does not retry a review that it sends
  // while the connection is being closed. So no connection is reused.
  return { contentType: 'application/json', headers: { connection: 'close' }, body }
}

async function readKeyPair({
  certificateFile,
  keyFile,
}: AdmissionWebhookOptions): Promise<{ readonly cert: string; readonly key: string }> {
  const [cert, key] = await Promise.all([readFile(certificateFile, 'utf8'), readFile(keyFile, 'utf8')])
  return { cert, key }
}

/** Splits `address:port`, and removes the brackets of an IPv6 address. */
function splitListenAddress(listen: string): { readonly address: string; readonly port: number } {
  const colon = listen.lastIndexOf(':')
  return { address: listen.slice(0, colon).replaceAll(/[[\]]/g, ''), port: Number(listen.slice(colon + 1)) }
}
