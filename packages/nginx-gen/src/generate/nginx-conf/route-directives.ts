// Assembles the body of an nginx `location` block. It starts with `set` directives that store the location's route (its
// Ingress, path and Service) in variables. The location's other directives, called `settings` here, follow.
//
// Consecutive locations differ little, so they reuse the same directive objects, which are then converted to text only
// once. For example, a path of type Prefix has an exact and a prefix location, and both get the same array.

import { type ConfigNode, type Directive, literal, type TextArgument, word } from '../../language/syntax/node.ts'
import type { Route } from '../../read/model/location.ts'

/** An nginx variable that describes a route, with the function that computes its value. */
export interface RouteVariable {
  readonly name: string
  readonly valueFor: (route: Route) => string
}

/** A mutable cache of the most recently built location, whose nodes the next location can reuse. */
export interface LastLocationCache {
  last:
    | {
        readonly route: Route
        readonly settings: readonly ConfigNode[]
        readonly sets: readonly Directive[]
        readonly nodes: readonly ConfigNode[]
      }
    | undefined
}

/**
 * Returns one `set` directive for each route variable, followed by `settings`. Updates `lastLocation`. All calls that
 * share a `lastLocation` must pass the same `variables`, because its directives are reused by position.
 */
export function withRouteVariables(
  route: Route,
  settings: readonly ConfigNode[],
  variables: readonly RouteVariable[],
  lastLocation: LastLocationCache,
): readonly ConfigNode[] {
  const { last } = lastLocation
  if (last !== undefined && last.settings === settings && isSameRoute(last.route, route)) return last.nodes
  const sets: Directive[] = []
  for (const [index, variable] of variables.entries()) {
    const value = variable.valueFor(route)
    const isUnchanged = last !== undefined && variable.valueFor(last.route) === value
    sets.push(isUnchanged ? (last.sets[index] as Directive) : setVariable(variable, value))
  }
  const nodes = [...sets, ...settings]
  lastLocation.last = { route, settings, sets, nodes }
  return nodes
}

// Nearly every location sets each variable, so all of them share one argument object for the variable's name.
function setVariable(variable: RouteVariable, value: string): Directive {
  let name = nameArguments.get(variable)
  if (name === undefined) {
    name = word(`$${variable.name}`)
    nameArguments.set(variable, name)
  }
  return { kind: 'directive', name: 'set', args: [name, literal(value)] }
}

const nameArguments = new WeakMap<RouteVariable, TextArgument>()

// Compares only the fields that the variables contain. `rulePath` is the path as written in the Ingress. The location's
// own path and match type (exact or prefix, for example) may differ.
function isSameRoute(a: Route, b: Route): boolean {
  return (
    a.ingress === b.ingress &&
    a.rulePath === b.rulePath &&
    a.backend === b.backend &&
    a.serviceName === b.serviceName &&
    a.servicePort === b.servicePort
  )
}
