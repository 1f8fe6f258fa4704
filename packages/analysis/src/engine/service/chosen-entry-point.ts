// Restricts `explain` to one entry point of a Service. Manifests seldom have the address that would select it.

import type { EngineOptions } from '../explain-context.ts'

/** The options with which `explain` follows only a part of the paths to a destination. */
export interface EntryPointOptions extends EngineOptions {
  /** The only entry point that an external client tries. By default it tries all, and then the Ingresses and routes. */
  readonly via?: 'loadBalancer' | 'nodePort' | undefined
  /** The only backends that are followed, by their IDs (chosen-backend.ts). By default, all of the matching rule are. */
  readonly backendIds?: readonly string[] | undefined
  /** Whether the path ends at the Service's Pods, even if they are a controller. */
  readonly endsAtPods?: boolean | undefined
}

/** Returns the entry point to which the options restrict the client, if any. */
export function chosenEntryPoint({ via }: EntryPointOptions): EntryPointOptions['via'] {
  return via
}
