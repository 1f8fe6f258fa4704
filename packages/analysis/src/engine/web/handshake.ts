// Describes two TLS problems for `explain` and `--probe`: a server name (SNI) that differs from the Host header, and a
// missing TLS Secret. The handshake selects the certificate, and sometimes the route, before the controller reads the
// request.

import { type Ingress, parseIp, refOf } from '@kubewire/kube-model'
import type { ExplainContext } from '../explain-context.ts'
import type { HopProblem } from '../hop.ts'
import { rankHostMatch } from '../ingress/ingress-rules.ts'
import type { WebRequest } from './web-request.ts'

/** Returns the explanation and fix for a client whose URL has a different host than its Host header. */
export function describeServerNameMismatch(
  serverName: string,
  host: string,
  port: number,
): Pick<HopProblem, 'what' | 'fix'> {
  const isAddress = parseIp(serverName) !== undefined
  const url = `https://${host}${port === 443 ? '' : `:${port}`}/`
  return {
    what: `the Host header does not set the TLS server name, so the client sends ${isAddress ? 'none' : serverName}`,
    fix: `put the name in the URL: ${url} --resolve ${host}:${port}:${isAddress ? serverName : 'ADDRESS'}`,
  }
}

/**
 * Adds a note if the URL's host differs from the Host header. The simulation uses the Host header as the TLS server
 * name, but most clients use the URL's host. The request's `serverName` is the URL's host, and is set only if it
 * differs from the Host header (`host`). `clientFacingPort` is the port that the client connects to, if the
 * controller's Service maps it to another `port`.
 */
export function noteServerNameMismatch(
  { notes }: ExplainContext,
  { serverName, host, port, clientFacingPort }: WebRequest,
): void {
  if (serverName === undefined) return
  const { what, fix } = describeServerNameMismatch(serverName, host, clientFacingPort ?? port)
  notes.add(`the TLS server name is taken to be ${host}. With curl, ${what}; ${fix}`)
}

/**
 * Returns a failure if the Ingress's TLS Secret for the host does not exist. That is known only if the input has all
 * Secrets of the namespace. Only the names of Secrets are read.
 */
export function checkTlsSecretExists(
  { snapshot, inputHasAll }: ExplainContext,
  ingress: Ingress,
  host: string,
): HopProblem | undefined {
  const object = refOf(ingress, 'Ingress')
  const { namespace } = object
  const entries = ingress.spec?.tls ?? []
  // `rankHostMatch` is undefined unless the TLS entry's host, which may be a wildcard, matches.
  const index = entries.findIndex(({ hosts }) => hosts?.some((one) => rankHostMatch(one, host) !== undefined))
  const name = entries[index]?.secretName
  if (!name || !inputHasAll('Secret', namespace) || snapshot.secrets.get(name, namespace)) return undefined
  const sameName = [...snapshot.secrets].filter(({ metadata }) => metadata?.name === name)
  const otherNamespaces = sameName.map(({ metadata }) => metadata?.namespace).filter(Boolean)
  const hint = `; namespace ${otherNamespaces.sort()[0]} has one of that name, but an Ingress uses only those of its own`
  return {
    what: `Secret ${namespace}/${name} does not exist${otherNamespaces.length > 0 ? hint : ''}`,
    object,
    field: `spec.tls[${index}].secretName`,
    fix: `create the Secret in namespace ${namespace}, or correct the name`,
  }
}
