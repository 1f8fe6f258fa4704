// The entry point `@kubewire/nginx-gen/quarantine`: a search for the objects that make nginx reject a configuration.

export { isSameIngress } from './control/quarantine/same-ingress.ts'
export { findGuilty, type Guilt, type Guilty } from './control/quarantine/search.ts'
export type { NamedExtension } from './control/quarantine/state-options.ts'
export type { NamedFile } from './read/model/tls.ts'
