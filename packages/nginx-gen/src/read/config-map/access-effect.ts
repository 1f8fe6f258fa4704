/**
 * Classifies an annotation or ConfigMap key for `kubewire diff`: can changing it affect which clients are admitted,
 * with which credentials, and to which backend?
 *
 * - `harmless`: it cannot. An example is a timeout.
 * - `simulated`: it can, and simulated requests show the effect. An example is `allowlist-source-range`.
 * - `not-simulated`: it can, but no simulated request shows the effect. An example is a snippet. `kubewire diff`
 *   reports such a change as not compared.
 */
export type AccessEffect = 'harmless' | 'simulated' | 'not-simulated'
