// Decides which settings classes stay in nginx.conf although the new routes no longer use them.
//
// Routes are not in nginx.conf: the controller sends them to Lua after a reload. So the new workers first serve the old
// routes and need their classes. Old and new classes therefore coexist, and anything that a class defines outside its
// location, such as a zone or an upstream, must be named after its content to avoid a name conflict.

import type { ConfigNode } from '../../../language/syntax/node.ts'
import type { RenderModel } from '../../nginx-conf/render-model.ts'
import { renderVariables } from '../../nginx-conf/variables.ts'
import type { SettingsClass } from './settings-class.ts'

/** The names of the settings classes in the running nginx. */
export interface RunningSettingsClasses {
  readonly inNginxConf: readonly string[]
  /** The subset of `inNginxConf` that the routes in the running nginx still send requests to. */
  readonly inRoutingTable: readonly string[]
}

/**
 * Remembers the classes of the new routes. Returns the other classes of the running nginx that should stay in
 * nginx.conf.
 */
export type SettingsClassKeeper = (
  usedByNewRoutes: ReadonlyMap<string, SettingsClass>,
  running: RunningSettingsClasses,
  render: RenderModel,
) => readonly SettingsClass[]

// The maximum number of unused classes to keep. Keeping one costs nginx a few kilobytes, whereas adding it again later
// costs a reload.
const maxUnused = 64

/** A class, with the `map` blocks that `http` had when the class was last used. */
interface CachedClass {
  readonly settingsClass: SettingsClass
  readonly maps: readonly ConfigNode[]
}

/** Creates a `SettingsClassKeeper` with an empty cache. */
export function createSettingsClassKeeper(): SettingsClassKeeper {
  const settingsClassCache = new Map<string, CachedClass>()
  return (usedByNewRoutes, running, { model, paths }) => {
    const maps = renderVariables(model)
    const runningNames = new Set(running.inNginxConf)
    for (const settingsClass of usedByNewRoutes.values())
      settingsClassCache.set(settingsClass.name, { settingsClass, maps })
    for (const name of settingsClassCache.keys())
      if (!usedByNewRoutes.has(name) && !runningNames.has(name)) settingsClassCache.delete(name)

    const definedMapVariables = new Set(maps.map(variableOf))
    const usedByRunningRoutes = new Set(running.inRoutingTable)
    const candidates = running.inNginxConf.flatMap((name) => {
      const old = settingsClassCache.get(name)
      if (old === undefined || usedByNewRoutes.has(name)) return []
      return classToKeep(old, usedByRunningRoutes.has(name), definedMapVariables, paths.filesDir) ?? []
    })
    return limitUnused(candidates, usedByRunningRoutes)
  }
}

/** Returns an old class in the form in which it can stay in nginx.conf, or `undefined` if it must be dropped. */
function classToKeep(
  { settingsClass, maps }: CachedClass,
  isUsedByRunningRoutes: boolean,
  definedMapVariables: ReadonlySet<string>,
  filesDir: string,
): SettingsClass | undefined {
  // The class is serialized only to search it for variable names and file paths.
  const text = JSON.stringify(settingsClass)
  // A ConfigMap change may have removed a map that the class reads, such as the one for `$hsts`.
  const removedMaps = maps.filter((map) => !definedMapVariables.has(variableOf(map)) && text.includes(variableOf(map)))
  // A class that the running routes still use is always kept, together with any such map.
  if (isUsedByRunningRoutes) return { ...settingsClass, http: [...settingsClass.http, ...removedMaps] }
  // An unused class is dropped if it needs a removed map, or a file: unused files are deleted after the reload.
  if (removedMaps.length > 0 || text.includes(filesDir)) return undefined
  return settingsClass
}

/** Keeps all classes that the running routes use, and the first `maxUnused` of the others. */
function limitUnused(
  classes: readonly SettingsClass[],
  usedByRunningRoutes: ReadonlySet<string>,
): readonly SettingsClass[] {
  let unusedCount = 0
  return classes.filter(({ name }) => {
    if (usedByRunningRoutes.has(name)) return true
    unusedCount++
    return unusedCount <= maxUnused
  })
}

/** Returns the variable that a `map` block defines, such as `$hsts`. */
function variableOf(map: ConfigNode): string {
  const name = map.kind === 'block' ? map.args.at(-1) : undefined
  return name !== undefined && 'text' in name ? name.text : ''
}
