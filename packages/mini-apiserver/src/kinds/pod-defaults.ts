// Fills in the default values of a Pod, and of the Pod template of a workload such as a Deployment. Source:
// kube-apiserver 1.37 `pkg/apis/core/v1/defaults.go`.

import {
  type ApiObject,
  isObject,
  type JsonObject,
  objectAt,
  objectsAt,
  textAt,
} from '@kubewire/kube-model/internal/api'

export function setPodDefaults(pod: ApiObject): void {
  const spec = objectAt(pod, 'spec')
  // `objectAt` returns a new object if the field is missing, so attach it.
  pod['spec'] = spec
  setPodSpecDefaults(spec)
  spec['enableServiceLinks'] ??= true
}

/** Fills in the defaults of a Pod spec, in a Pod or in a Pod template. */
export function setPodSpecDefaults(spec: JsonObject): void {
  spec['restartPolicy'] ??= 'Always'
  spec['terminationGracePeriodSeconds'] ??= 30
  spec['dnsPolicy'] ??= 'ClusterFirst'
  spec['securityContext'] ??= {}
  spec['schedulerName'] ??= 'default-scheduler'
  for (const list of ['containers', 'initContainers', 'ephemeralContainers']) {
    for (const container of objectsAt(spec, list)) setContainerDefaults(container, spec)
  }
  for (const volume of objectsAt(spec, 'volumes')) setVolumeDefaults(volume)
}

function setContainerDefaults(container: JsonObject, podSpec: JsonObject): void {
  container['imagePullPolicy'] ??= hasFixedTag(textAt(container, 'image')) ? 'IfNotPresent' : 'Always'
  container['resources'] ??= {}
  container['terminationMessagePath'] ??= '/dev/termination-log'
  container['terminationMessagePolicy'] ??= 'File'
  for (const port of objectsAt(container, 'ports')) {
    port['protocol'] ??= 'TCP'
    if (podSpec['hostNetwork'] === true) port['hostPort'] ??= port['containerPort']
  }
  for (const name of ['livenessProbe', 'readinessProbe', 'startupProbe']) {
    const probe = container[name]
    if (!isObject(probe)) continue
    probe['timeoutSeconds'] ??= 1
    probe['periodSeconds'] ??= 10
    probe['successThreshold'] ??= 1
    probe['failureThreshold'] ??= 3
    const httpGet = probe['httpGet']
    if (isObject(httpGet)) {
      httpGet['path'] ??= '/'
      httpGet['scheme'] ??= 'HTTP'
    }
  }
  for (const env of objectsAt(container, 'env')) {
    const reference = objectAt(env, 'valueFrom')['fieldRef']
    if (isObject(reference)) reference['apiVersion'] ??= 'v1'
  }
}

/** Reports whether an image has a digest, or a tag other than `latest`. */
function hasFixedTag(image: string): boolean {
  if (image.includes('@')) return true
  const tag = /:([^/:]+)$/.exec(image)?.[1]
  return tag !== undefined && tag !== 'latest'
}

function setVolumeDefaults(volume: JsonObject): void {
  for (const source of ['secret', 'configMap', 'projected', 'downwardAPI']) {
    const value = volume[source]
    if (isObject(value)) value['defaultMode'] ??= 0o644
  }
  const host = volume['hostPath']
  if (isObject(host)) host['type'] ??= ''
  // A volume that has only a name defaults to `emptyDir`.
  if (Object.keys(volume).length === 1) volume['emptyDir'] = {}
}
