// An RxJS operator that shares one `watchResource` stream among several subscribers, without a store.

import { type MonoTypeOperatorFunction, share } from 'rxjs'
import type { ResourceEvent } from '../api/event.ts'

/**
 * Shares one watch among all subscribers. It starts with the first subscriber and stops when the last one leaves. A
 * late subscriber receives only later events; use an informer if it needs the existing objects too.
 */
export function shareWatch<T>(): MonoTypeOperatorFunction<ResourceEvent<T>> {
  return share()
}
