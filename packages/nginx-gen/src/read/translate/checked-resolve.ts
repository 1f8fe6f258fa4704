// Runs the `resolve` of an extension's family, and throws for the mistakes that would otherwise go unnoticed.

import { expectSynchronous, nestedValuesOf } from '@kubewire/kube-model/internal'
import type { Annotation, AnnotationReader, Family, ResolveContext } from '../model/annotation.ts'

/** `listed` has the annotations of all families, by name. */
export function resolveChecked<V>(
  family: Family<V>,
  read: AnnotationReader,
  context: ResolveContext,
  listed: ReadonlyMap<string, Annotation<unknown>>,
): V {
  const readChecked: AnnotationReader = (annotation) => {
    const [name] = annotation.names
    // `resolve` is not called for an Ingress that has only unlisted annotations.
    if (annotation.protective && !listed.has(name)) throw new Error(`no family lists the annotation ${name}`)
    const parsed = read(annotation)
    return expectSynchronous(parsed, `the parser of ${name}`, nestedValuesOf(parsed))
  }
  const source = `resolve of the family ${family.name}`
  const value = family.resolve(readChecked, context)
  const parts = nestedValuesOf(value)
  expectSynchronous(value, source, parts)
  // Ingresses share a value if its JSON is equal, which it is for any two functions. The default is not compared.
  if (family.annotations.some(context.has) && parts.values().some((part) => typeof part === 'function'))
    throw new Error(`${source} returns a function; expected plain data`)
  return value
}
