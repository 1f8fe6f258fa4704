// Renders the ConfigMap settings that translate directly into directives, for the main, `events` and `http` contexts.

import type { ConfigNode } from '../../language/syntax/node.ts'
import type { DirectiveContext, Setting } from '../../read/config-map/define.ts'
import { type Settings, settings as table } from '../../read/config-map/registry.ts'

/**
 * Renders the directives of all settings that belong in one nginx context, in the order of `table`, which defines the
 * ConfigMap keys.
 */
export function renderContextSettings(context: DirectiveContext, settings: Settings): readonly ConfigNode[] {
  return Object.entries(table).flatMap(([key, definition]) => {
    const setting = definition as Setting<unknown>
    return setting.place === context ? (setting.render?.(settings[key as keyof Settings]) ?? []) : []
  })
}
