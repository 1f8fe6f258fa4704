import type { KubeObject } from './meta.ts'

/** A core/v1 ConfigMap. The values of `binaryData` are base64. */
export interface ConfigMap extends KubeObject {
  readonly data?: { readonly [key: string]: string }
  readonly binaryData?: { readonly [key: string]: string }
}
