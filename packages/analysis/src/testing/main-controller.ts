import type { InferredController } from '../cluster/controllers.ts'
import { resolveCluster } from '../cluster/resolve-cluster.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'

export const inferMainController = (input: Input, ingress?: IngressOptions): InferredController =>
  resolveCluster(input, { ingress }).controller()
