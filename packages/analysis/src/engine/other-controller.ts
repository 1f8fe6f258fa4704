// For the traces of ingress-nginx's configuration: a request for a host that another controller serves.

import { printRef } from '@kubewire/kube-model'
import type { Model, SimulatedRequest } from '@kubewire/nginx-gen'
import { hasIngressHost } from '@kubewire/nginx-gen/gateway'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { diagnosisOf } from './diagnosis.ts'
import type { Diagnosis } from './hop.ts'
import { follow } from './hops.ts'
import { sceneOf } from './scene.ts'
import { entrancesFor, throughBest, toRoutes } from './web-hops.ts'

/** `undefined` unless only another class or Gateway than those of the model, or a stream route, takes the host. */
export function explainOtherController(
  input: Input,
  model: Model,
  request: SimulatedRequest,
  ingress: IngressOptions = {},
): Diagnosis | undefined {
  const { scheme = 'http', path = '/', port = scheme === 'https' ? 443 : 80 } = request
  const host = request.host.replace(/:\d+$/, '').toLowerCase()
  if (ingress.ingressClass !== undefined || hasIngressHost(model, host)) return undefined
  const scene = sceneOf(input, { ingress })
  const asked = { ...request, scheme, host, path, port, protocol: 'TCP', isOpaque: false, clientIp: undefined }
  const entrances = entrancesFor(scene, asked).filter(({ rank }) => rank < 2)
  if (entrances.length === 0 || entrances.some(({ isOther, carries }) => !isOther && carries !== 'streams'))
    return undefined
  const hops = follow(scene, [throughBest(entrances, (entrance) => toRoutes(entrance, entrance.pods[0], asked))])
  const { gateway, name } = entrances[0] ?? {}
  return diagnosisOf(scene, `through ${gateway ? printRef(gateway.ref) : name}`, hops)
}
