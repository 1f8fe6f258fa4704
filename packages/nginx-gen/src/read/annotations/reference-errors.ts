// Builds the errors that annotation families report when the Secret or ConfigMap that an annotation names cannot be
// used.

import type { AnnotationFault } from '../model/annotation.ts'

/**
 * Returns the error for an object that does not exist.
 *
 * @param nameAsWritten - the name as it is written in the annotation
 */
export function missingObjectError(
  kind: string,
  nameAsWritten: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): AnnotationFault {
  return { message: `${kind} ${nameAsWritten} does not exist`, missing: { kind, namespace, name } }
}

/** Returns the error for an object in another namespace, which the ConfigMap does not allow Ingresses to refer to. */
export function crossNamespaceError(kind: string, nameAsWritten: string): AnnotationFault {
  const needsSetting = 'allow-cross-namespace-resources'
  return {
    message: `${kind} ${nameAsWritten} is in another namespace (${needsSetting} in the ConfigMap)`,
    needsSetting,
  }
}

/**
 * Returns the error for a Secret with a variable such as `${USERS}` under one of `keys`. Only a manifest can have one,
 * since the API server accepts only base64. The message quotes no other part of the value.
 */
export function unresolvedVariableError(
  nameAsWritten: string,
  data: { readonly [key: string]: string } | undefined,
  keys: readonly string[],
): AnnotationFault | undefined {
  for (const key of keys) {
    const [, variable] = /\$\{(\w+)/.exec(data?.[key] ?? '') ?? []
    if (variable !== undefined)
      return { message: `Secret ${nameAsWritten} has the unresolved variable \${${variable}} in its key "${key}"` }
  }
  return undefined
}
