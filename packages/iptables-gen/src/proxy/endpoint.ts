// Extracts from an EndpointSlice endpoint the fields that are needed to generate kube-proxy's rules.

import { type Endpoint, type Ip, joinHostPort } from '@kubewire/kube-model'

/** One backend address and port of a Service port, with the conditions and hints that decide whether it is used. */
export interface EndpointInfo {
  /**
   * `ip:port`, or `[ip]:port` for IPv6. It identifies the endpoint. Endpoints are sorted by it, and it is part of the
   * text that is hashed to name the endpoint's chain (KUBE-SEP-…).
   */
  readonly text: string
  readonly ip: Ip
  readonly port: number
  /** True if the endpoint is on this node. */
  readonly isLocal: boolean
  /** True if the `ready` condition is true or absent. */
  readonly isReady: boolean
  /** True if the `serving` condition is true or absent. */
  readonly isServing: boolean
  readonly isTerminating: boolean
  readonly zoneHints: readonly string[]
  readonly nodeHints: readonly string[]
}

const noHints: readonly string[] = []

/**
 * Converts an EndpointSlice endpoint for one of the slice's ports.
 *
 * @param ip - the endpoint's address, which the caller has already parsed
 * @param nodeName - the name of the node that the rules are for. If it is empty, no endpoint is local.
 */
export function toEndpointInfo(endpoint: Endpoint, ip: Ip, port: number, nodeName: string): EndpointInfo {
  const { conditions, hints } = endpoint
  return {
    text: joinHostPort(ip.text, port),
    ip,
    port,
    isLocal: nodeName !== '' && endpoint.nodeName === nodeName,
    isReady: conditions?.ready ?? true,
    isServing: conditions?.serving ?? true,
    isTerminating: conditions?.terminating ?? false,
    zoneHints: hints?.forZones?.map((hint) => hint.name) ?? noHints,
    nodeHints: hints?.forNodes?.map((hint) => hint.name) ?? noHints,
  }
}
