// Determines from a trace whether ModSecurity is enabled for a request. Its rules are not simulated.

import type { Model } from '../read/model/model.ts'
import type { Trace } from './trace.ts'

/**
 * Reports whether ModSecurity inspects the traced request, according to the location that served it or else the
 * ConfigMap.
 */
export function isInspected({ settings }: Model, { location }: Trace): boolean {
  const locationSetting = location.at(-1)?.children.find(({ name }) => name === 'modsecurity')
  return locationSetting === undefined
    ? location.length > 0 && settings['enable-modsecurity']
    : locationSetting.args[0] === 'on'
}
