// Restricts `explain` to one entry point of a Service. Manifests seldom have the address that would select it.

import type { EngineOptions } from '../explain-context.ts'

/** The options of `explain` for a destination such as `svc/shop/web:80`. */
export interface EntryPointOptions extends EngineOptions {
  /** The only entry point that an external client tries. By default it tries all, and then the Ingresses and routes. */
  readonly via?: 'loadBalancer' | 'nodePort' | undefined
}

/** Returns the entry point to which the options restrict the client, if any. */
export function chosenEntryPoint({ via }: EntryPointOptions): EntryPointOptions['via'] {
  return via
}
