// Why the Secret or ConfigMap that an annotation names cannot be read.
import type { AnnotationFault } from '../model/annotation.ts'

/** @param written - the name as the annotation has it */
export function missingObject(
  kind: string,
  written: string,
  { namespace, name }: { readonly namespace: string; readonly name: string },
): AnnotationFault {
  return { message: `${kind} ${written} does not exist`, missing: { kind, namespace, name } }
}

/** The object is in another namespace than the Ingress. */
export function foreignObject(kind: string, written: string): AnnotationFault {
  const needsSetting = 'allow-cross-namespace-resources'
  return { message: `${kind} ${written} is in another namespace (${needsSetting} in the ConfigMap)`, needsSetting }
}
