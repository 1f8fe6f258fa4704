// Settings classes that stay in the configuration although the new routes do not use them. Routes are pushed after a reload,
// so the new workers first serve the old routes and need their classes. Whatever a class defines around itself, such as a zone
// or an upstream, must therefore be named by its content.

import type { ConfigNode } from '../../language/syntax/node.ts'
import type { RenderModel } from '../nginx-conf/render-model.ts'
import { renderVariables } from '../nginx-conf/variables.ts'
import type { SettingsClass } from './settings-class.ts'

/** The classes of a running nginx, by name. */
export interface HeldClasses {
  readonly all: readonly string[]
  /** Those that its routes use. */
  readonly entered: readonly string[]
}

/** Remembers the classes in use, and returns those to keep in addition. */
export type ClassKeeper = (
  used: ReadonlyMap<string, SettingsClass>,
  held: HeldClasses,
  render: RenderModel,
) => readonly SettingsClass[]

// A class costs nginx some kilobytes; one that comes back costs a reload.
const mostUnused = 64

/** Creates a keeper that knows no class yet. */
export function createClassKeeper(): ClassKeeper {
  const known = new Map<string, { readonly one: SettingsClass; readonly maps: readonly ConfigNode[] }>()
  return (used, held, { model, paths }) => {
    const maps = renderVariables(model)
    const all = new Set(held.all)
    for (const one of used.values()) known.set(one.name, { one, maps })
    for (const name of known.keys()) if (!used.has(name) && !all.has(name)) known.delete(name)

    const defined = new Set(maps.map(variableOf))
    const entered = new Set(held.entered)
    let room = mostUnused
    return held.all.flatMap((name) => {
      const old = known.get(name)
      if (old === undefined || used.has(name)) return []
      const text = JSON.stringify(old.one)
      // A ConfigMap change may have removed a map that the class reads, such as that of $hsts.
      const lost = old.maps.filter((map) => !defined.has(variableOf(map)) && text.includes(variableOf(map)))
      if (entered.has(name)) return [{ ...old.one, http: [...old.one.http, ...lost] }]
      // Files are removed after the reload that ends their use.
      return lost.length === 0 && !text.includes(paths.filesDir) && room-- > 0 ? [old.one] : []
    })
  }
}

function variableOf(map: ConfigNode): string {
  const name = map.kind === 'block' ? map.args.at(-1) : undefined
  return name !== undefined && 'text' in name ? name.text : ''
}
