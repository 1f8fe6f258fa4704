// ModSecurity in a trace. Its rules are not simulated.

import type { Model } from '../read/model/model.ts'
import type { Trace } from './trace.ts'

/** Whether ModSecurity inspects the traced request. */
export function isInspected({ settings }: Model, { location }: Trace): boolean {
  const own = location.at(-1)?.children.find(({ name }) => name === 'modsecurity')
  return own === undefined ? location.length > 0 && settings['enable-modsecurity'] : own.args[0] === 'on'
}
