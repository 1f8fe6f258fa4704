// Recognizes an Ingress whose class name is probably a mistake for this controller's, such as `ngnix`. No controller
// would serve it, so denying-replacements.ts denies the requests that it was meant to protect.

import { type Ingress, isOneEditAway, keyOf } from '@kubewire/kube-model'
import { classOf } from '@kubewire/kube-model/infer'
import type { ReadContext } from '../read/translate/drafts.ts'

/**
 * Returns a predicate for Ingresses that were probably meant for this controller. No IngressClass has their class name,
 * and that name either looks like a typo of this controller's class or would be rejected by an API server.
 */
export function createMistypedClassTest({
  snapshot: { ingressClasses },
  options,
}: Pick<ReadContext, 'snapshot' | 'options'>): (ingress: Ingress) => boolean {
  const declared = [...ingressClasses].filter(({ spec }) => spec?.controller === options.controllerClass)
  const ownClassNames = [options.ingressClass, ...declared.map(keyOf)]
  return (ingress) => {
    const name = classOf(ingress)
    if (name === undefined || typeof ingressClasses.get(name)?.spec?.controller === 'string') return false
    const field = ingress.spec?.ingressClassName
    if (field !== undefined && isInvalidClassField(field, ingress, options.ingressClass)) return true
    return ownClassNames.some((own) => isTypo(name, own))
  }
}

/** Reports whether an API server would refuse to create an Ingress with this `spec.ingressClassName`. */
function isInvalidClassField(field: string, ingress: Ingress, ownClassName: string): boolean {
  if (!/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/.test(field)) return true
  // An Ingress with a uid has already been stored by an API server.
  if (ingress.metadata?.uid) return false
  // On creation, an API server rejects a field that contradicts the class annotation. That matters here only if the
  // annotation names this controller's class. With an empty `spec`, `classOf` returns the annotation.
  const annotatedClass = classOf({ ...ingress, spec: {} })
  return annotatedClass === ownClassName && field !== ownClassName
}

/**
 * Reports whether `name` looks like a typo of `ownClassName`, as `ngnix` does for `nginx`. Names that differ in a
 * number or short word (`nginx2`, or `nginx-a` and `nginx-b`) are taken to be separate classes.
 */
function isTypo(name: string, ownClassName: string): boolean {
  const wordsOf = (text: string): string[] => text.toLowerCase().match(/[a-z]+|\d+/g) ?? []
  const words = wordsOf(name)
  const ownWords = wordsOf(ownClassName)
  // The names differ at most in letter case and punctuation.
  if (words.join('') === ownWords.join('')) return name !== ownClassName
  const firstDifferingWord = ownWords.find((word, index) => word !== words[index]) ?? ''
  const differsInLongWord = /^[a-z]{4}/.test(firstDifferingWord)
  return differsInLongWord && isOneEditAway(name.trim().toLowerCase(), ownClassName)
}
