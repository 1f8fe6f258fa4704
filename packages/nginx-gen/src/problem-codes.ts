// The codes of the errors and warnings that this package reports when it translates Kubernetes objects into nginx
// configuration. A retired code is never reused.
//
// The descriptions name two users of the package: `generateNginx` generates a configuration offline, and ingress-ts is
// the ingress controller. "Tenants" are the authors of Ingresses, and "protective" keys are those that restrict access.

/** Maps each problem code to a one-line description. `docs/errors.md` is generated from it. */
export const nginxProblemCodes = {
  NGX_ANNOTATION_BLOCKED:
    'The Ingress was rejected: an annotation contains a word from annotation-value-word-blocklist.',
  NGX_ANNOTATION_REFERENCE: 'An object that an annotation names cannot be used; the locations answer 503.',
  NGX_ANNOTATION_RISK: 'The Ingress was rejected: the risk of an annotation is above annotations-risk-level.',
  NGX_ANNOTATION_UNAVAILABLE: 'An annotation is ignored: its nginx module is missing, or ingress-nginx has removed it.',
  NGX_ANNOTATION_UNKNOWN: '`generateNginx` ignores an annotation whose name or prefix is unknown.',
  NGX_ANNOTATION_VALUE:
    'An annotation value is invalid; the message says whether it is ignored, denies requests or rejects the Ingress.',
  NGX_BACKEND: 'A backend is not a Service, or its Service or port does not exist.',
  NGX_BUDGET:
    'The Ingress was rejected: it is too large, has too many capture groups, or its namespace has too many server blocks.',
  NGX_CANARY:
    'A canary Ingress has no main Ingress with the same host and path, or owns the Service of a newer Ingress.',
  NGX_CERTIFICATE: 'A certificate that cannot be used; the default certificate is served.',
  NGX_CONFIG_DIRECTIVE:
    'nginx would reject a directive: it is unknown, in the wrong context, duplicated, or has invalid arguments.',
  NGX_CONFIG_SYNTAX: 'The nginx configuration has a syntax error.',
  NGX_CONFLICT: 'Two Ingresses define the same host and path; the older one wins.',
  NGX_DESTINATION:
    'An ExternalName Service resolves to an address that tenants may not reach; the address is not used.',
  NGX_EXTENSION: 'The Ingress was rejected: an extension of ingress-ts throws for its annotations.',
  NGX_GATEWAY: 'A Gateway API object has a condition that reports trouble; the message gives its reason and effect.',
  NGX_HOST_OWNED: 'A host or alias belongs to another namespace; the Ingress is served without it.',
  NGX_INGRESS_NOT_SELECTED:
    'An Ingress is ignored because it names no class, or the objects lack its IngressClass or Namespace.',
  NGX_NEEDS_MODULE: 'A feature needs an nginx module, so `generateNginx` omits it. ingress-ts has the modules.',
  NGX_NEEDS_OPTION:
    'An option of `generateNginx` is missing, is misspelt, or names an object that is not among the objects.',
  NGX_NO_ENDPOINTS:
    'A Service has no ready endpoint for a port, or its ExternalName cannot be used. Only ingress-ts reports it.',
  NGX_INGRESS_REFUSED:
    'The Ingress was rejected: a host, path or Secret name is invalid, for example because it contains nginx directives.',
  NGX_SETTING_REFERENCE: 'A ConfigMap or Secret that a key of the main ConfigMap names cannot be used.',
  NGX_SETTING_UNAVAILABLE: 'A ConfigMap key that needs a module this nginx lacks.',
  NGX_SETTING_UNKNOWN: 'A ConfigMap key is unknown, also to ingress-nginx, and is ignored.',
  NGX_SETTING_VALUE:
    'A ConfigMap value is invalid. The default is used, except for protective keys, which keep the last good value or deny.',
  NGX_STREAM: 'A TCP or UDP service that cannot be exposed.',
} as const

/** The `code` of a problem that this package reports. */
export type NginxProblemCode = keyof typeof nginxProblemCodes
