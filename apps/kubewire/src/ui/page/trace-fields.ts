// The input fields of the web UI's four trace forms. Each form describes something whose path through the cluster is
// then simulated: an end-to-end connection, a DNS query, a packet or an HTTP request.

import type {
  DnsTraceRequest,
  ExplainTraceRequest,
  HttpTraceRequest,
  PacketTraceRequest,
  TraceRequest,
} from '../engine/trace-request.ts'
import { printEntryPoint } from '../engine/trace-request.ts'
import type { TraceDrafts } from '../view/page-state.ts'
import type { SuggestField } from '../view/suggest.ts'
import type { Combobox } from './combobox.ts'
import { html } from './element.ts'

/** The fields of one form. */
export interface TraceFields<Q extends TraceRequest = TraceRequest> {
  readonly element: HTMLElement
  /** The field that gets the focus. */
  readonly firstInput: HTMLInputElement
  /** Returns the trace request that the fields describe. */
  read(): Q
  /**
   * Fills the fields from `drafts`, which has the current input of each form. A field that already has its value is not
   * touched, so typing is not disturbed.
   */
  show(drafts: TraceDrafts): void
}

/**
 * Creates a text field with suggestions from the cluster. `id` selects what is suggested. Such a field reports its own
 * edits, so the `onChange` parameters below serve only the other fields.
 */
export type MakeCombobox = (id: SuggestField, label: string, placeholder: string, isRequired?: boolean) => Combobox

// Names the last argument of `combobox` at the call sites.
const isRequired = true

/** Creates the fields for an end-to-end trace: client, destination and one header. */
export function createExplainFields(combobox: MakeCombobox, onChange: () => void): TraceFields<ExplainTraceRequest> {
  const from = combobox('source', 'Client', 'deploy/shop/web; empty: the internet')
  const to = combobox('target', 'Destination', 'http://api/cups or db.data:5432', isRequired)
  const header = createHeaderField('ask-explain-header', onChange)
  const arrow = html('span', { class: 'arrow', 'aria-hidden': 'true' }, '→')
  let shown: ExplainTraceRequest | undefined
  const dropEntryPoint = (): void => {
    shown = undefined
    onChange()
    to.input.focus()
  }
  const entryPoint = html('button', { type: 'button', class: 'chip entry-point', onclick: dropEntryPoint })
  return {
    element: html(
      'div',
      { class: 'fields fields-explain' },
      from.element,
      arrow,
      to.element,
      header.element,
      entryPoint,
    ),
    firstInput: from.input,
    read: () => {
      const typed = { kind: 'explain', from: from.input.value.trim(), to: to.input.value.trim() } as const
      const headers = header.read()
      // A trace from the map has more than these fields, which `entryPoint` shows. That applies until the destination or
      // header is edited, or the client changes between an address and a Pod.
      const isSameEntryPoint =
        typed.to === shown?.to &&
        headers[0] === shown.headers?.[0] &&
        typed.from.includes('/') === shown.from.includes('/')
      return isSameEntryPoint ? { ...shown, ...typed } : { ...typed, headers }
    },
    show: ({ explain: draft }) => {
      shown = draft
      const restriction = printEntryPoint(draft)
      entryPoint.hidden = restriction === ''
      entryPoint.textContent = `Only ${restriction} ✕`
      entryPoint.ariaLabel = `Only ${restriction}; remove`
      fillInput(from.input, draft.from)
      fillInput(to.input, draft.to)
      fillInput(header.input, draft.headers?.[0] ?? '')
    },
  }
}

/** Creates the fields for a DNS query: name, type and client. */
export function createDnsFields(combobox: MakeCombobox, onChange: () => void): TraceFields<DnsTraceRequest> {
  const name = combobox('name', 'Name', 'tea.shop.svc.cluster.local', isRequired)
  const type = createSelect('ask-type', 'Type', ['A', 'AAAA', 'SRV', 'CNAME', 'PTR', 'TXT', 'SOA', 'NS'], onChange)
  const client = combobox('client', 'Client', 'optional, e.g. pod/shop/toolbox')
  return {
    element: html('div', { class: 'fields fields-name' }, name.element, type.element, client.element),
    firstInput: name.input,
    read: () => ({
      kind: 'name',
      name: name.input.value.trim(),
      type: type.select.value,
      client: client.input.value.trim(),
    }),
    show: ({ name: draft }) => {
      fillInput(name.input, draft.name)
      fillSelect(type.select, draft.type)
      fillInput(client.input, draft.client)
    },
  }
}

/** Creates the fields for a packet: source, destination, protocol, and the node whose rules apply. */
export function createPacketFields(combobox: MakeCombobox, onChange: () => void): TraceFields<PacketTraceRequest> {
  const from = combobox('from', 'From', '192.0.2.99 or pod/shop/toolbox', isRequired)
  const to = combobox('to', 'To', 'service/shop/tea or 10.96.10.1:80', isRequired)
  const protocol = createSelect('ask-protocol', 'Protocol', ['', 'tcp', 'udp', 'sctp'], onChange)
  const node = combobox('node', 'Node', 'automatic')
  const arrow = html('span', { class: 'arrow', 'aria-hidden': 'true' }, '→')
  return {
    element: html(
      'div',
      { class: 'fields fields-connection' },
      from.element,
      arrow,
      to.element,
      protocol.element,
      node.element,
    ),
    firstInput: from.input,
    read: () => ({
      kind: 'connection',
      from: from.input.value.trim(),
      to: to.input.value.trim(),
      protocol: protocol.select.value,
      node: node.input.value.trim(),
    }),
    show: ({ connection: draft }) => {
      fillInput(from.input, draft.from)
      fillInput(to.input, draft.to)
      fillSelect(protocol.select, draft.protocol)
      fillInput(node.input, draft.node)
    },
  }
}

/** Creates the fields for an HTTP request: method, URL and one header. */
export function createHttpFields(combobox: MakeCombobox, onChange: () => void): TraceFields<HttpTraceRequest> {
  const methods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS']
  const method = createSelect('ask-method', 'Method', methods, onChange)
  const url = combobox('url', 'URL', 'https://shop.example.org/', isRequired)
  const header = createHeaderField('ask-header', onChange)
  return {
    element: html('div', { class: 'fields fields-url' }, method.element, url.element, header.element),
    firstInput: url.input,
    read: () => ({
      kind: 'url',
      method: method.select.value,
      url: url.input.value.trim(),
      headers: header.read(),
    }),
    show: ({ url: draft }) => {
      fillSelect(method.select, draft.method)
      fillInput(url.input, draft.url)
      fillInput(header.input, draft.headers[0] ?? '')
    },
  }
}

function createHeaderField(id: string, onChange: () => void): Combobox & { read(): readonly string[] } {
  const input = html('input', {
    id,
    type: 'text',
    placeholder: 'Name: value',
    autocomplete: 'off',
    spellcheck: 'false',
    oninput: onChange,
  })
  return {
    element: html('div', { class: 'field field-header' }, html('label', { for: id }, 'Header'), input),
    input,
    read: () => [input.value.trim()].filter(Boolean),
  }
}

function createSelect(
  id: string,
  label: string,
  values: readonly string[],
  onChange: () => void,
): { readonly element: HTMLElement; readonly select: HTMLSelectElement } {
  const options = values.map((value) => html('option', { value }, value === '' ? 'default' : value))
  const select = html('select', { id, onchange: onChange }, ...options)
  return { element: html('div', { class: 'field field-small' }, html('label', { for: id }, label), select), select }
}

function fillInput(input: HTMLInputElement, value: string): void {
  if (input.value.trim() !== value) input.value = value
}

// Selects a value, adding it as an option if needed, because a shared link may use a value that the list lacks.
function fillSelect(select: HTMLSelectElement, value: string): void {
  if (![...select.options].some((option) => option.value === value)) select.append(html('option', { value }, value))
  select.value = value
}
