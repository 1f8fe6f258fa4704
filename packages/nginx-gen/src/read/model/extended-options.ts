// Adds an extension's annotation families (groups of related annotations, with the code that reads and renders them) to
// `ControllerOptions`. This is a separate type because the `Family` type itself depends on `ControllerOptions`.

import { type ControllerOptions, defaultControllerOptions } from '../flags/controller-options.ts'
import type { Family } from './annotation.ts'

/** The full options of translation and rendering: the controller's options, plus what an extension adds. */
export interface ExtendedOptions extends ControllerOptions {
  /** The annotation families of an extension. They run after the built-in ones. */
  readonly extraFamilies: readonly Family<unknown>[]
  /** Whether an extension is loaded, even one that adds no families. */
  readonly hasExtension?: boolean
}

/** `ExtendedOptions`, with the members that only this package uses. */
export interface InternalOptions extends ExtendedOptions {
  /** The file of the extension, for messages. */
  readonly extensionFile?: string | undefined
}

/** The default options of ingress-nginx, without an extension. */
export const defaultExtendedOptions: ExtendedOptions = { ...defaultControllerOptions, extraFamilies: [] }

export function optionsOfExtension(
  extension: { readonly families?: readonly Family<unknown>[]; readonly file?: string } | undefined,
): Pick<InternalOptions, 'extraFamilies' | 'hasExtension' | 'extensionFile'> {
  return {
    extraFamilies: extension?.families ?? [],
    ...(extension && { hasExtension: true, extensionFile: extension.file }),
  }
}

export function hasExtension(options: ControllerOptions): boolean {
  return 'hasExtension' in options && options.hasExtension === true
}
