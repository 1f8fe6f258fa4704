// The kinds of question, as the page, the engine and the address bar know them.

import type { ObjectRef } from '@kubewire/kube-model'

/** A name asked of DNS. */
export interface NameAsked {
  readonly kind: 'name'
  readonly name: string
  readonly type: string
  /** An address, `pod/NAMESPACE/NAME`, or empty. */
  readonly client: string
}

/** A packet sent through the rules of a node. */
export interface ConnectionAsked {
  readonly kind: 'connection'
  readonly from: string
  readonly to: string
  /** Empty: that of the Service port, else tcp. */
  readonly protocol: string
  /** Empty: the first Node. */
  readonly node: string
}

/** A request sent through the configuration of nginx. */
export interface UrlAsked {
  readonly kind: 'url'
  readonly method: string
  readonly url: string
  /** `Name: value`. */
  readonly headers: readonly string[]
}

/** A connection followed through every hop, as by `kubewire explain`. */
export interface ExplainAsked {
  readonly kind: 'explain'
  /** Empty: a client on the internet. */
  readonly from: string
  /** `[METHOD] URL` or `HOST:PORT`. */
  readonly to: string
}

/** What a person asks. */
export type Question = ExplainAsked | NameAsked | ConnectionAsked | UrlAsked

/** The kind of a question. */
export type QuestionKind = Question['kind']

/** A Pod or workload as `ExplainAsked.from` names it. */
export function clientName({ kind, namespace, name }: ObjectRef): string {
  return `${kind.toLowerCase().replace(/^deployment$/, 'deploy')}/${namespace}/${name}`
}

/** A Service port such as `53/UDP` as a client names it, so that explaining it includes DNS. */
export function serviceAddress({ namespace, name }: ObjectRef, port = ''): string {
  return `${name}.${namespace}.svc:${port.replace('/TCP', '').toLowerCase()}`
}
