// Attributes an exception of an extension's family to the Ingress whose annotations caused it.

import { type Ingress, type ObjectRef, quoteFound } from '@kubewire/kube-model'
import type { Family } from './annotation.ts'
import type { ExtendedOptions, InternalOptions } from './extended-options.ts'

/** An extension has thrown while it rendered a location of `ingress`. */
export class ExtensionRenderError extends Error {
  readonly ingress: ObjectRef
  /** Renders the location again, and throws if the extension still does. */
  readonly renderAgain: () => unknown

  constructor(ingress: ObjectRef, message: string, cause: unknown, renderAgain: () => unknown) {
    super(message, { cause })
    this.ingress = ingress
    this.renderAgain = renderAgain
  }
}

export function describeExtensionError(
  family: Family<unknown>,
  error: unknown,
  { extensionFile = 'module' }: InternalOptions,
): string {
  const text = error instanceof Error ? error.message : String(error)
  return `the family ${family.name} of the extension ${extensionFile} throws ${quoteFound(text)}`
}

/** Reports whether an Ingress has an annotation of the extension. Otherwise an exception is the extension's own fault. */
export function usesExtension({ metadata }: Ingress, { extraFamilies, annotationsPrefix }: ExtendedOptions): boolean {
  return extraFamilies
    .flatMap(({ annotations }) => annotations.flatMap(({ names }) => names))
    .some((name) => metadata?.annotations?.[`${annotationsPrefix}/${name}`] !== undefined)
}
