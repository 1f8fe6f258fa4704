// The programs of others that the e2e run uses: conda-forge packages, and the Go modules of test/originals.

import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { cached, condaEnvironment } from '../../tools/image/cache.ts'
import { run } from '../../tools/image/run.ts'

export const repository = resolve(import.meta.dirname, '../..')

/** The conda prefix with kubeadm, the control plane, the kubelet, kubectl, etcd and helm. */
export function kubernetesPrograms(version: string): Promise<string> {
  const parts = ['server', 'node', 'client'].map((part) => `kubernetes-${part}=${version}`)
  return condaEnvironment([...parts, 'etcd', 'kubernetes-helm'])
}

const coredns = 'github.com/coredns/coredns'

/** The directory with the real kube-proxy and CoreDNS. */
export function originalPrograms(): Promise<string> {
  return goBuild([coredns, 'k8s.io/kubernetes/cmd/kube-proxy'])
}

/** The directory with `network-specs` and the programs that those specs run in Pods. */
export function upstreamTestPrograms(): Promise<string> {
  const inPods = ['agnhost', 'regression-issue-74839'].map((name) => `k8s.io/kubernetes/test/images/${name}`)
  return goBuild(['./network-specs', coredns, ...inPods])
}

/** The directory with the Gateway API suite (`conformance`), the program of its Pods (`echo-basic`) and its `crds`. */
export function gatewayTestPrograms(): Promise<string> {
  const cwd = join(repository, 'test/originals/gateway-api')
  const script = `go test -c -o "$0/conformance" .
    go build -o "$0/" tool
    cp -r --no-preserve=mode "$(go list -m -f '{{.Dir}}' sigs.k8s.io/gateway-api)/config/crd/standard" "$0/crds"`
  // The suite needs a newer Go than the other programs; `auto` downloads it as a module.
  const env = { ...process.env, GOTOOLCHAIN: 'auto', CGO_ENABLED: '0' }
  return cached('go', [script, readFileSync(join(cwd, 'go.mod'), 'utf8')], (directory) =>
    run(['bash', '-ec', script, directory], { cwd, env }),
  )
}

/** The directory with an OpenTelemetry `collector`. */
export function collectorProgram(): Promise<string> {
  const cwd = join(repository, 'test/originals/collector')
  const sources = ['go.mod', 'main.go'].map((file) => readFileSync(join(cwd, file), 'utf8'))
  const env = { ...process.env, GOTOOLCHAIN: 'auto', CGO_ENABLED: '0' }
  return cached('go', sources, (directory) =>
    run(['go', 'build', '-ldflags=-s -w', '-o', `${directory}/`], { cwd, env }),
  )
}

function goBuild(packages: readonly string[]): Promise<string> {
  const cwd = join(repository, 'test/originals')
  const sources = ['go.mod', 'network-specs/main.go'].map((file) => readFileSync(join(cwd, file), 'utf8'))
  // Test code compiles faster unoptimized. All other packages come from the build cache of `pnpm originals`.
  const flags = ['-gcflags=k8s.io/kubernetes/test/...=-N -l', '-ldflags=-s -w']
  return cached('go', [...packages, ...sources], (directory) =>
    run(['go', 'build', ...flags, '-o', `${directory}/`, ...packages], { cwd }),
  )
}
