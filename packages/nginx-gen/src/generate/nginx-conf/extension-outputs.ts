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
      const outputs = [family.render?.(featureOf(features, family), context) ?? []].flat()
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

/** Runs only the families with which the location's Ingress protects whole hosts. */
export function renderHostProtections(context: RenderContext, options: ExtendedOptions): readonly PlacedOutput[] {
  const protecting = protectingFamiliesOf(context.location.features)
  if (protecting.length === 0) return []
  const extraFamilies = options.extraFamilies.filter(
    ({ name, annotations }) => protecting.includes(name) && annotations.some(protectsHosts),
  )
  return renderExtension(context, { ...options, extraFamilies })
}
