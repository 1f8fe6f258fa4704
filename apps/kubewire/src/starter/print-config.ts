// Prints the kubewire.yaml that `kubewire init` proposes: the environments, followed by default `diff` and `lint`
// settings. An environment is a named set of manifest sources, such as charts and directories, that share a cluster.

import type { Environment } from '@kubewire/manifests/internal'
import { stringify } from 'yaml'

// `diff.failOn` names the sections of the report that fail `kubewire diff`. For example, `cut` lists the connections
// that no longer work, and `opened` those that NetworkPolicy now allows.
const diffAndLintDefaults = `
diff:
  failOn: [exposed, lostProtections, cut, opened, notCompared]
  # In a chart or object that cannot be evaluated, a change of these values does not fail.
  harmlessValues:
    - image
    - image.tag
    - image.digest
    - imageTag
    - images[*].newTag
    - images[*].digest
    - appVersion
    - replicas
    - replicaCount
    - minReplicas
    - maxReplicas
    - resources.limits.*
    - resources.requests.*
    - '*Probe.*Seconds'
    - '*Probe.*Threshold'
    - terminationGracePeriodSeconds
    - revisionHistoryLimit
    - priorityClassName
    - tolerations*
    - topologySpreadConstraints*
    - affinity.*Affinity.*
    - imagePullPolicy
    - image.pullPolicy
    - imageName
    - instances
    - nodeSets[*].count
    - enablePDB
    - storage.size
    - persistence.size
    - storageClass
    - storageClassName
    - autoscaling.*
    - podDisruptionBudget.*
    - rollingUpdate.*
    - logLevel
    - retention
    - retentionSize
    - serviceMonitor.interval
    - prometheusSpec.*Selector*
    - values.defaultRules.*
    # A new version of a chart or remote base that is not rendered may change its networking, so it fails. To trust new versions:
    # - chart.version
    # - helmCharts[*].version
    # - base.version
    - sops.*
    # A Secret that SOPS has encrypted may hold a login or a chart's values, so a change fails. To trust its content:
    # - stringData.*

lint:
  failOn: error
`

// `kubewire init` adds a `controller:` key only to allow snippet annotations, so this text explains every such key.
const snippetComment = `  # Assumed, because an Ingress has a snippet and the controller's ConfigMap is not in these files.
  # Remove this if your controller rejects snippets, or once its ConfigMap is among the sources.
`

const namespaceComment =
  '  # Assumed, because a route finds its Service only if they are deployed with this --namespace.\n'

/** Returns the text of the file. `brokenEnvironments`, whose sources fail to render, are commented out. */
export function printStarterConfig(
  environments: readonly Environment[],
  brokenEnvironments: readonly Environment[],
): string {
  const exclude = environments[0]?.config.settings.exclude ?? []
  return [
    '# What this repository deploys. Delete what it does not, and join the sources that share a cluster.\n',
    'environments:\n',
    printEnvironments(environments, '  '),
    printEnvironments(brokenEnvironments, '  # '),
    exclude.length > 0 ? `\n${stringify({ exclude })}` : '',
    diffAndLintDefaults,
  ].join('')
}

function printEnvironments(environments: readonly Environment[], prefix: string): string {
  // `snippetComment` goes above each `controller:` key, and `prefix` before each non-empty line.
  const texts = environments.map(({ name, namespace, sources, controller }) =>
    stringify({ [name]: { namespace, sources, controller } }, { lineWidth: 0 })
      .replace(/^(?= {2}namespace: )/m, namespaceComment)
      .replace(/^(?= {2}controller:$)/m, snippetComment),
  )
  return texts.join('').replaceAll(/^(?=.)/gm, prefix)
}
