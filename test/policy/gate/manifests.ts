// Objects as a repository has them, without addresses or endpoints.

/** @param type - the apiVersion and the kind */
export function manifest(type: string, name: string, spec: object, annotations: object = {}) {
  const [apiVersion, kind] = type.split(' ')
  return { apiVersion, kind, metadata: { namespace: 'victim', name, annotations }, spec }
}

/** A Deployment and its Service. */
export function app(name: string, serviceSpec: object = {}) {
  const labels = { app: name }
  const template = { metadata: { labels }, spec: { containers: [{ name, image: name }] } }
  return [
    manifest('apps/v1 Deployment', name, { selector: { matchLabels: labels }, template }),
    manifest('v1 Service', name, { selector: labels, ports: [{ port: 80 }], ...serviceSpec }),
  ]
}
