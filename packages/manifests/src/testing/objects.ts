// Builders of Kubernetes, Flux and Argo CD objects for this package's tests. This file is not exported from the
// package.

/** Builds any object. `type` is the apiVersion and the kind, such as `v1 Service`. */
export function object(type: string, name: string, spec?: object, rest: object = {}): object {
  const [apiVersion, kind] = type.split(' ')
  return { apiVersion, kind, metadata: { name }, spec, ...rest }
}

/** A Service on port 80. */
export function service(name: string, spec: object = {}): object {
  return object('v1 Service', name, { ports: [{ port: 80 }], ...spec })
}

/** The ConfigMap `vars`. */
export function varsConfigMap(data: object): object {
  return object('v1 ConfigMap', 'vars', undefined, { data })
}

const sourceRef = { kind: 'GitRepository', name: 'flux-system' }

/** A Flux Kustomization of the directory `apps`. */
export function fluxKustomization(spec: object = {}, name = 'apps'): object {
  return object('kustomize.toolkit.fluxcd.io/v1 Kustomization', name, { path: './apps', sourceRef, ...spec })
}

/** The HelmRelease `web` of a chart in the repository. */
export function helmRelease(spec: object = {}, path = './chart'): object {
  return object('helm.toolkit.fluxcd.io/v2 HelmRelease', 'web', {
    chart: { spec: { chart: path, sourceRef } },
    ...spec,
  })
}

/** The HelmRelease `web` of a chart in the HelmRepository `far`. */
export function remoteHelmRelease(spec: object = {}): object {
  return helmRelease({ chart: { spec: { chart: 'web', sourceRef: { kind: 'HelmRepository', name: 'far' } } }, ...spec })
}

/** An Argo CD Application that deploys the directory `apps` to the namespace `shop`. */
export function argoApplication(source: object = {}, spec: object = {}, name = 'apps'): object {
  const applicationSpec = { destination: { namespace: 'shop' }, source: { path: 'apps', ...source }, ...spec }
  return object('argoproj.io/v1alpha1 Application', name, applicationSpec)
}

/** The files of a chart. By default its Service has the name of the release. */
export function chartFiles(directory = 'chart', template: object = service('{{ .Release.Name }}')): object {
  return {
    [`${directory}/Chart.yaml`]: 'apiVersion: v2\nname: web\nversion: 1.0.0',
    [`${directory}/templates/a.yaml`]: template,
  }
}
