// Runs the `render` functions of an extension's families for one location.

import { printConfig } from '../../language/syntax/print.ts'
import { featureOf, type RenderContext } from '../../read/model/annotation.ts'
import type { ExtendedOptions } from '../../read/model/extended-options.ts'
import { describeExtensionError, ExtensionRenderError } from '../../read/model/extension-error.ts'
import type { PlacedOutput } from '../../read/model/placed-output.ts'
import { protectsHosts } from '../../read/protections/extension-hosts.ts'
import { protectingFamiliesOf } from '../../read/protections/sources.ts'
import { checkOutputs } from './check-output.ts'
import { renderHeaders } from './request-headers.ts'

/** @throws ExtensionRenderError if a family throws for a location of an Ingress */
export function renderExtension(context: RenderContext, options: ExtendedOptions): readonly PlacedOutput[] {
  const { features, route } = context.location
  return options.extraFamilies.flatMap((family) => {
    try {
      const result = [family.render?.(featureOf(features, family), context) ?? []].flat()
      // An empty list, as in `[isOn ? at(...) : []]`, hides no directive.
      const outputs = result.filter((output) => !Array.isArray(output) || output.length > 0)
      checkOutputs(outputs, `render of the family ${family.name}`)
      // An argument that cannot be printed, such as `literal(1)`, would throw only when all of nginx.conf is printed.
      for (const output of outputs) {
        if (output.kind === 'request-header') printConfig(renderHeaders([output], context.setHeader))
        else if ('nodes' in output) printConfig(output.nodes)
      }
      return outputs
    } catch (error) {
      if (route.ingress?.kind !== 'Ingress') throw error
      const message = describeExtensionError(family, error, options)
      throw new ExtensionRenderError(route.ingress, message, error, () => renderExtension(context, options))
    }
  })
}

/**
 * Runs only the families with which the location's Ingress protects whole hosts. The outputs of a family that
 * protects only paths are dropped: its `inHttp` may read a variable that only the location's omitted sections define.
 */
export function renderHostProtections(context: RenderContext, options: ExtendedOptions): readonly PlacedOutput[] {
  const protecting = protectingFamiliesOf(context.location.features)
  if (protecting.length === 0) return []
  return options.extraFamilies
    .filter(({ name, annotations }) => protecting.includes(name) && annotations.some(protectsHosts))
    .map((family) => renderExtension(context, { ...options, extraFamilies: [family] }))
    .filter((outputs) => !protectsOnlyPaths(outputs))
    .flat()
}

/** A family with only `inHttp` and variables may protect the host itself, or define what another's `inServer` reads. */
function protectsOnlyPaths(outputs: readonly PlacedOutput[]): boolean {
  const hasOmittedSection = outputs.some((output) => output.kind === 'location' && output.slot !== 'variables')
  return hasOmittedSection && !outputs.some(({ kind }) => kind === 'server')
}
