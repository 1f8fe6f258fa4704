/**
 * What a change of an annotation or ConfigMap key means for who gets in, with which proof, and to which backend.
 *
 * - `harmless`: it cannot affect that, like a timeout.
 * - `simulated`: it can, and the requests of `kubewire diff` show how, as for `allowlist-source-range`.
 * - `not-simulated`: it can, and no simulated request shows how, as for a snippet. `kubewire diff` reports the change
 *   as not compared.
 */
export type AccessEffect = 'harmless' | 'simulated' | 'not-simulated'
