import type { KubeObject } from './meta.ts'

/** A core/v1 Secret. The values of `data` are base64. Never log or print them. */
export interface Secret extends KubeObject {
  readonly type?: string
  readonly data?: { readonly [key: string]: string }
  readonly stringData?: { readonly [key: string]: string }
}
