// A repository with the files that `init --ci` and `lint --update-baseline` of release 0.4.0 wrote. Do not edit them.

/** By path. */
export const releasedStarter: { readonly [path: string]: string } = {
  'k8s/all.yaml': `apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    nginx.ingress.kubernetes.io/allowlist-source-range: 198.51.100.0/24
    nginx.ingress.kubernetes.io/auth-url: http://sso.sso.svc.cluster.local/verify
    nginx.ingress.kubernetes.io/auth-signin: http://$host/start
spec:
  ingressClassName: nginx
  rules: [{host: shop.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs: [{name: public, sectionName: https}]
  hostnames: [route.test]
  rules: [{backendRefs: [{name: web, port: 80}]}]
`,
  'kubewire.yaml': `# What this repository deploys. Delete what it does not, and join the sources that share a cluster.
environments:
  k8s:
    sources:
      - directory: k8s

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
`,
  'kubewire-tests/k8s.yaml': `# What held when this file was written. Change a line in the commit that changes it on purpose.
environment: k8s
connections:
  - {to: http://shop.test/, from: 198.51.100.1, credentials: [all], expect: {backend: svc/default/web}}
  - {to: http://shop.test/, from: 192.0.2.99, credentials: [all], expect: {verdict: fails}}
  - {to: http://route.test:1/, credentials: [all], expect: {backend: svc/default/web}}
requireLogin:
  - {to: http://shop.test/, from: 198.51.100.1}
`,
  '.github/workflows/kubewire.yml': `name: kubewire
on: pull_request
permissions:
  contents: read
defaults:
  run:
    shell: bash # with pipefail
jobs:
  kubewire:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 2}
      - uses: actions/setup-node@v6
        with: {node-version: 24}
      - run: npm ci && echo "$PWD/node_modules/.bin" >> "$GITHUB_PATH"
      - run: kubewire lint -o github
        if: \${{ !cancelled() }}
      - run: kubewire test kubewire-tests
        if: \${{ !cancelled() }}
      - run: kubewire diff HEAD^ HEAD -o markdown | tee -a "$GITHUB_STEP_SUMMARY"
        if: \${{ !cancelled() }}
`,
  'baseline.yaml': `findings:
  - environment: k8s
    object: HTTPRoute default/web
    path: spec.parentRefs[0]
    rule: route-not-attached
  - environment: k8s
    object: Service default/web
    path: spec.selector
    rule: service-without-endpoints
`,
}
