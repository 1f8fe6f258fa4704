// A small test fixture: one Ingress `shop/front` for the host tea.example, with the annotations that a test supplies.
// It also has helpers that extract lines from the rendered configuration. Not exported from the package.

import { type KubeObject, type Problem, snapshotOf } from '@kubewire/kube-model'
import { endpointSlice, ingress, service } from '@kubewire/kube-model/testing'
import { renderConfig } from '../generate/nginx-conf/render.ts'
import { type Translation, translateCluster } from '../generate/translate-cluster.ts'
import type { ConfigNode, ConfigTree } from '../language/syntax/node.ts'
import { printConfig } from '../language/syntax/print.ts'
import type { ControllerOptions } from '../read/flags/controller-options.ts'

/** The parts of the fixture that a test can change. */
export interface ShopOptions {
  readonly annotations?: { readonly [name: string]: string }
  /** The data of the controller's ConfigMap. */
  readonly configMap?: { readonly [key: string]: string }
  readonly path?: string
  readonly pathType?: string
  readonly host?: string
  /** Further Kubernetes objects, such as Secrets or other Ingresses. */
  readonly objects?: readonly KubeObject[]
  readonly options?: Partial<ControllerOptions>
}

/**
 * What the controller makes of the fixture: its model of servers and backends (`translation`), the warnings and errors
 * (`problems`), and nginx.conf as a syntax `tree` and as `text`.
 */
export interface RenderedShop {
  readonly translation: Translation
  readonly problems: readonly Problem[]
  readonly tree: ConfigTree
  readonly text: string
}

/** Translates and renders the fixture. Annotation names are given without their prefix. */
export function renderShop(overrides: ShopOptions = {}): RenderedShop {
  const { host = 'tea.example', path = '/', pathType = 'Prefix' } = overrides
  const annotations = Object.fromEntries(
    Object.entries(overrides.annotations ?? {}).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]),
  )
  const backend = { service: { name: 'tea', port: { number: 80 } } }
  const objects: KubeObject[] = [
    service('shop/tea', { clusterIP: '10.96.0.7' }),
    endpointSlice('shop/tea', ['10.244.1.5']),
    ingress('shop/front', { rules: [{ host, http: { paths: [{ path, pathType, backend }] } }] }, annotations),
    {
      kind: 'ConfigMap',
      metadata: { namespace: 'ingress', name: 'main' },
      data: overrides.configMap ?? {},
    } as KubeObject,
    ...(overrides.objects ?? []),
  ]
  const translation = translateCluster(snapshotOf(objects), {
    watchWithoutClass: true,
    configMap: 'ingress/main',
    ...overrides.options,
  })
  const tree = renderConfig(translation.value)
  return { translation, problems: translation.problems, tree, text: printConfig(tree) }
}

/**
 * Returns the lines of the location whose opening line is `openingLine` in the server for `host`, including nested
 * blocks. Indentation and semicolons are removed.
 */
export function locationLines(
  rendered: RenderedShop,
  openingLine = 'location /',
  host = 'tea.example',
): readonly string[] {
  const location = blocksIn(serverDirectives(rendered, host), 'location').find(
    (block) => openingLineOf(block) === openingLine,
  )
  return location === undefined ? [] : linesOf(location.children)
}

/** Returns the lines of the server for `host`, except its locations. */
export function serverLines(rendered: RenderedShop, host = 'tea.example'): readonly string[] {
  const children = serverDirectives(rendered, host).filter(
    (node) => !(node.kind === 'block' && node.name === 'location'),
  )
  return linesOf(children)
}

/** Returns the opening line of each location in the server for `host`, in order. */
export function locationOpeningLines(rendered: RenderedShop, host = 'tea.example'): readonly string[] {
  return blocksIn(serverDirectives(rendered, host), 'location').map(openingLineOf)
}

type BlockNode = Extract<ConfigNode, { kind: 'block' }>

function serverDirectives({ tree }: RenderedShop, host: string): ConfigTree {
  const http = blocksIn(tree, 'http')[0]
  const server = blocksIn(http?.children ?? [], 'server').find(({ children }) =>
    // Looks for `server_name HOST`, but accepts any directive whose first argument is the host.
    linesOf(children).some((line) => line.split(/[ ;]/)[1] === host),
  )
  return server?.children ?? []
}

function blocksIn(nodes: ConfigTree, name: string): BlockNode[] {
  return nodes.filter((node): node is BlockNode => node.kind === 'block' && node.name === name)
}

function openingLineOf(block: BlockNode): string {
  return printConfig([{ ...block, children: [] }]).split(' {')[0] ?? ''
}

function linesOf(nodes: ConfigTree): readonly string[] {
  return printConfig(nodes)
    .split('\n')
    .map((line) => line.trim().replace(/;$/, ''))
    .filter((line) => line !== '')
}
