// Recognizes the ingress controllers of other products by their chart or image. Their values and flags are not read, so
// each may have any class that no IngressClass in the input assigns.

import { type KubeObject, refOf, withDefaultNamespace } from '@kubewire/kube-model'
import { podTemplateOf } from '@kubewire/kube-model/infer'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { InternalInput } from './input.ts'
import { reviewedEntryOf } from './private-entries.ts'
import { valuesAt } from './values-at.ts'

/** `nginx` or `haproxy` alone is a web server or a proxy. The names of their controllers have `ingress`. */
const foreignName = /ingress(?!-nginx|-ts)|traefik|kong|contour|apisix|emissary|gloo|higress/

/** Only the last part of a name counts, so that `traefik/whoami` is no controller. */
const isForeign = (name: unknown): boolean => foreignName.test(String(name).split('/').at(-1) ?? '')

/** k3s installs the chart that a HelmChartConfig names. */
const namesOf = (object: KubeObject): readonly unknown[] =>
  object.kind === 'HelmChartConfig' ? [object.metadata?.name] : valuesAt(podTemplateOf(object), 'spec.containers.image')

/** Returns the unrendered releases and the workloads of such controllers, as entries of `reviewed`. */
export const listForeignControllers: (input: InternalInput) => readonly string[] = memoizeByIdentity(
  ({ objects, skipped = [] }) => [
    ...skipped.flatMap(({ name, reason, charts }) =>
      reason === 'release' && charts?.some(isForeign) ? name.replace(' ', '/') : [],
    ),
    ...objects.flatMap((one) =>
      namesOf(one).some(isForeign) ? reviewedEntryOf(refOf(withDefaultNamespace(one))) : [],
    ),
  ],
)
