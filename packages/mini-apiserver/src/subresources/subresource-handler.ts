// The signature of the subresource handlers, which are listed in `registry.ts`.

import type { ApiKind } from '../kinds/define-kind.ts'
import type { ApiRequest } from '../request/request.ts'
import type { ResourceRoute } from '../request/route.ts'
import type { ServerState } from '../server-state.ts'
import type { ApiResponse } from '../verbs/api-response.ts'

/** Handles a request for a subresource. `kind` is the kind of the parent object. */
export type SubresourceHandler = (
  state: ServerState,
  request: ApiRequest,
  route: ResourceRoute,
  kind: ApiKind,
) => Promise<ApiResponse>
