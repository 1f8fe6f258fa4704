// The caller of `connectCluster` may pass a `KubeConfig` of `@kubernetes/client-node`, go on using it, and select
// another context. So this package works on a *view*, which this file creates: an object that inherits from the
// `KubeConfig`, in which a context can be selected or a method replaced without changing the original.

import type { ExecPlugin } from './kubeconfig-schema.ts'

/**
 * The methods of client-node's `KubeConfig` that this package uses. Any version of client-node matches, and its type
 * declarations are not needed.
 */
export interface LoadedKubeConfig {
  setCurrentContext(context: string): void
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined } | null
  applyToHTTPSOptions(options: object): Promise<void>
  getCurrentContext?(): string
  getCurrentUser?(): LoadedUser | null
}

interface LoadedUser {
  readonly name?: string
  readonly exec?: ExecPlugin | null | undefined
  readonly impersonateUser?: string | undefined
}

/**
 * Returns a view of `config` that has `context` selected, by default the current one. Selecting a context in one does
 * not affect the other, but renewed credentials are shared.
 *
 * A custom implementation without `getCurrentContext` may get no view. `config` itself is returned if no `context` is
 * given, or if its methods fail on a view; in the second case, `context` is selected on `config`.
 */
export function contextView(config: LoadedKubeConfig, context?: string): LoadedKubeConfig {
  const selected = context ?? config.getCurrentContext?.()
  if (selected === undefined) return config
  const configView = writableView(config)
  try {
    configView.setCurrentContext(selected)
    // This call only tests that the view works. It throws if the method reads private fields.
    configView.getCurrentCluster()
    return configView
  } catch (error) {
    // A view cannot access the private fields of a custom class, which causes a TypeError. If that class has no
    // `getCurrentContext`, select the context on `config` itself.
    if (!(error instanceof TypeError) || config.getCurrentContext !== undefined) throw error
    config.setCurrentContext(selected)
    return config
  }
}

/**
 * Returns an object that inherits from `config`. Read-only properties, as in a frozen object, are copied as writable
 * ones, because inherited read-only properties cannot be assigned.
 */
function writableView(config: LoadedKubeConfig): LoadedKubeConfig {
  const readOnly = Object.entries(Object.getOwnPropertyDescriptors(config)).filter(
    ([, descriptor]) => descriptor.writable === false,
  )
  return Object.create(
    config,
    Object.fromEntries(readOnly.map(([name, descriptor]) => [name, { ...descriptor, writable: true }])),
  )
}

// Returns a view of `config` whose user has no exec plugin. This package runs the plugin itself, because client-node
// cannot cancel it and does not set KUBERNETES_EXEC_INFO. If the context has no user, the view gets an empty one,
// because client-node would otherwise not apply the cluster's CA.
export function withoutExecPlugin(config: LoadedKubeConfig): LoadedKubeConfig {
  // Without `getCurrentContext`, `contextView` would return the caller's own object, which must not be modified. Such a
  // `config` keeps its plugin.
  if (config.getCurrentContext === undefined) return config
  const configView = contextView(config)
  configView.getCurrentUser = () => {
    const user = config.getCurrentUser?.call(configView)
    return user && !user.exec ? user : { ...user, exec: undefined }
  }
  return configView
}
