// Passes the zones whose serial has changed to the `transfer` plugin, which notifies their secondaries.

import type { Plugin } from '../../chain/plugin.ts'
import type { Name } from '../../message/name.ts'
import { zoneSerial } from '../../zone/zone-data.ts'
import { isZoneNotifier, type ZoneNotifier } from '../shared/zone-notifier.ts'
import type { ServedZone } from './served-zones.ts'

export interface SerialAnnouncer {
  /** Finds the `transfer` plugin, and announces all loaded zones. */
  readonly join: NonNullable<Plugin['join']>
  /** Announces the zones that are new or have another serial than at the previous call. */
  announceChanges(): void
}

export function createSerialAnnouncer(zones: ReadonlyMap<Name, ServedZone>): SerialAnnouncer {
  let notifier: ZoneNotifier | undefined
  let announced = new Map<Name, number>()
  const announceChanges = (): void => {
    if (notifier === undefined) return
    const serials = new Map<Name, number>()
    for (const [name, { data }] of zones) if (data !== undefined) serials.set(name, zoneSerial(data))
    for (const [name, serial] of serials) if (announced.get(name) !== serial) notifier.notifySecondaries(name)
    announced = serials
  }
  return {
    join(plugins) {
      notifier = plugins.map(({ plugin }) => plugin).find(isZoneNotifier)
      announceChanges()
    },
    announceChanges,
  }
}
