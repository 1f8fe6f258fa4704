// Annotations whose value the controller does not accept: what holds instead is said in its log alone.

import { type ClusterSnapshot, compareText, type ObjectRef, printRef } from '@kubewire/kube-model'
import { annotationOf } from '../ingress-annotations.ts'
import type { LintFinding, LintRule } from '../lint-rule.ts'
import { translationOf } from '../translation-of.ts'

/** The rule. */
export const annotationRefused: LintRule = {
  id: 'annotation-refused',
  severity: 'error',
  summary: 'an Ingress annotation has an invalid value',
  docs:
    'Depending on the annotation, an invalid value is ignored, makes the paths of the Ingress return 503, or ' +
    'causes the whole Ingress to be rejected; the finding says which. The annotation reference lists the valid ' +
    'values.',
  example: `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: front
  namespace: shop
  annotations: {nginx.ingress.kubernetes.io/proxy-read-timeout: fast}
spec:
  ingressClassName: nginx
  rules: [{host: shop.example.org}]
`,
  check: (snapshot) =>
    translationOf(snapshot)
      // Snippets have a rule of their own.
      .problems.filter(
        ({ code, path }) => /^NGX_(?:ANNOTATION_|INGRESS_REFUSED)/.test(code) && !/snippet"\]$/.test(path),
      )
      .map(({ object, path, message, fallback }) => ({
        object,
        path,
        message: `${message}; ${fallback}${there(message)}`,
        ...absentReference(snapshot, object, path),
      }))
      .sort((a, b) => compareText(printRef(a.object), printRef(b.object))),
}

// What a bad value does that ingress-nginx writes into its file unread.
function there(message: string): string {
  return message.includes('makes every path a regex')
    ? '; in ingress-nginx this fails nginx -t and blocks updates to every Ingress'
    : ''
}

const references: { readonly [annotation: string]: 'secrets' | 'configMaps' | 'services' } = {
  'auth-secret': 'secrets',
  'auth-tls-secret': 'secrets',
  'proxy-ssl-secret': 'secrets',
  'auth-proxy-set-headers': 'configMaps',
  'custom-headers': 'configMaps',
  'fastcgi-params-configmap': 'configMaps',
  'default-backend': 'services',
}

/** An annotation may be rejected only because the object that it names, or the setting that allows it, is not here. */
function absentReference(
  snapshot: ClusterSnapshot,
  ingress: ObjectRef,
  path: string,
): Pick<LintFinding, 'ifIncomplete'> {
  const [, annotation = ''] = /\/([\w-]+)"\]$/.exec(path) ?? []
  const collection = references[annotation]
  const value = annotationOf(snapshot.ingresses.get(ingress.name, ingress.namespace), annotation) ?? ''
  const [, namespace = ingress.namespace, name] = /^(?:([a-z0-9-]+)\/)?([a-z0-9.-]+)$/.exec(value) ?? []
  if (collection === undefined || name === undefined) return {}
  if (snapshot[collection].get(name, namespace) === undefined)
    return { ifIncomplete: `${namespace}/${name} is not in the files; it must be defined elsewhere` }
  const needsSetting = annotation === 'custom-headers' || namespace !== ingress.namespace
  return needsSetting && translationOf(snapshot).value.options.configMap === undefined
    ? { ifIncomplete: "the controller's ConfigMap must allow this; it is not in the files" }
    : {}
}
