// Directives that settings become by themselves, by the block they stand in.

import type { ConfigNode } from '../../language/syntax/node.ts'
import type { Setting, SettingPlace } from '../../read/config-map/define.ts'
import { type Settings, settings as table } from '../../read/config-map/registry.ts'

/** The directives of every setting of one place, in registry order. */
export function renderSettingsOf(place: SettingPlace, settings: Settings): readonly ConfigNode[] {
  return Object.entries(table).flatMap(([key, definition]) => {
    const setting = definition as Setting<unknown>
    return setting.place === place ? (setting.render?.(settings[key as keyof Settings]) ?? []) : []
  })
}
