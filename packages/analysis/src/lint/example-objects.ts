// Builds the YAML that several lint rules use in their `example`, which the rule reference shows to readers.

/** Returns a Service with port 80 in the namespace `shop`, followed by a document separator. */
export function exampleService(name: string, hasSelector = false): string {
  const selector = hasSelector ? `selector: {app: ${name}}, ` : ''
  return `apiVersion: v1
kind: Service
metadata: {name: ${name}, namespace: shop}
spec: {${selector}ports: [{port: 80}]}
---
`
}

/** The annotations of a canary that receives 10% of the requests. */
export const tenPercentCanary =
  'nginx.ingress.kubernetes.io/canary: "true", nginx.ingress.kubernetes.io/canary-weight: "10"'

/** The options of `exampleIngress`. */
export interface ExampleIngressOptions {
  readonly name?: string
  /** The content of the `annotations` flow mapping, without its braces. */
  readonly annotations?: string
  /** The content of the `tls` flow sequence, without its brackets. */
  readonly tls?: string
  /** Host, path and Service of each rule. */
  readonly rules: readonly (readonly [host: string, path: string, service: string])[]
}

/** Returns an Ingress of class `nginx` in the namespace `shop`. */
export function exampleIngress({ name = 'front', annotations, tls, rules }: ExampleIngressOptions): string {
  const metadata =
    annotations === undefined
      ? `metadata: {name: ${name}, namespace: shop}`
      : `metadata:\n  name: ${name}\n  namespace: shop\n  annotations: {${annotations}}`
  const lines = rules.map(
    ([host, path, service]) => `    - host: ${host}
      http: {paths: [{path: ${path}, pathType: Prefix, backend: {service: {name: ${service}, port: {number: 80}}}}]}
`,
  )
  return `apiVersion: networking.k8s.io/v1
kind: Ingress
${metadata}
spec:
  ingressClassName: nginx
${tls === undefined ? '' : `  tls: [${tls}]\n`}  rules:
${lines.join('')}`
}
