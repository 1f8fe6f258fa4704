// The configuration of the local cluster's nodes. The first node also runs the control plane, as plain processes.

import { randomBytes } from 'node:crypto'
import { stringify } from 'yaml'
import { addresses, type IpFamily, inEachFamily, primaryAddresses } from './addresses.ts'

export const controlPlaneNode = 'node-1'
export const pauseImage = 'registry.k8s.io/pause:3.10.2'

const pki = '/shared/pki'
/** Kubelets and controllers use the administrator's credentials. Pods have real RBAC. */
const kubeconfig = '/shared/kubeconfig'

/** Path below /etc → content. */
export function nodeFiles(
  node: string,
  kubernetesVersion: string,
  families: readonly IpFamily[],
): Readonly<Record<string, string>> {
  const primary = primaryAddresses(families)
  return {
    'resolv.conf': `nameserver ${primary.hub}\n`,
    hosts: `127.0.0.1 localhost\n${primary.node(node)} ${node}\n`,
    'machine-id': randomBytes(16).toString('hex'),
    'containerd/config.toml': containerd,
    'cni/net.d/10-e2e.conflist': JSON.stringify(cni(node, families)),
    'kubelet.yaml': stringify({ ...kubelet, clusterDNS: [primary.dns] }),
    'services.d/containerd': 'exec containerd',
    'services.d/kubelet': service('kubelet', {
      config: '/etc/kubelet.yaml',
      kubeconfig,
      'node-ip': inEachFamily(families, (family) => family.node(node)),
      'node-labels': `topology.kubernetes.io/zone=zone-of-${node}`,
      'max-open-files': '$(ulimit -Hn)',
    }),
    ...(node === controlPlaneNode
      ? { ...controlPlane(kubernetesVersion, families), 'kubeadm.yaml': kubeadm(kubernetesVersion, families) }
      : {}),
  }
}

function service(program: string, flags: Readonly<Record<string, string | number | boolean>>): string {
  const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  return `[ -f ${kubeconfig} ] && exec ${program} ${words.join(' ')}`
}

const containerd = `version = 2
disabled_plugins = ["io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${pauseImage}"
  # The machine may not grant CAP_SYS_RESOURCE.
  restrict_oom_score_adj = true
  disable_apparmor = true
  # The default before containerd 2.0. With true, a lost NET_BIND_SERVICE would go unnoticed.
  enable_unprivileged_ports = false
  cni.bin_dir = "/usr/lib/cni"
`

function cni(node: string, families: readonly IpFamily[]): object {
  const ranges = families.map((family) => [{ subnet: addresses[family].podsOf(node) }])
  const routes = families.map((family) => ({ dst: addresses[family].everything }))
  const ipam = { type: 'host-local', dataDir: '/run/ipam', ranges, routes }
  const plugins = [
    { type: 'ptp', ipam },
    { type: 'portmap', capabilities: { portMappings: true } },
  ]
  return { cniVersion: '0.4.0', name: 'e2e', plugins }
}

const kubelet = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  authentication: { x509: { clientCAFile: `${pki}/ca.crt` } },
  authorization: { mode: 'AlwaysAllow' },
  cgroupDriver: 'cgroupfs',
  failCgroupV1: false,
  failSwapOn: false,
  protectKernelDefaults: true,
  oomScoreAdj: 0,
  clusterDomain: 'cluster.local',
  // A collected image could not be pulled again.
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'nodefs.available': '0%', 'nodefs.inodesFree': '0%', 'imagefs.available': '0%' },
  localStorageCapacityIsolation: false,
  syncFrequency: '20s',
}

const controller = { kubeconfig, 'leader-elect': false, 'secure-port': 0 }
const controlPlane = (kubernetesVersion: string, families: readonly IpFamily[]): Readonly<Record<string, string>> => ({
  'services.d/etcd': service('etcd', { 'data-dir': '/var/lib/etcd', 'unsafe-no-fsync': true }),
  'services.d/kube-apiserver': service('kube-apiserver', {
    'etcd-servers': 'http://127.0.0.1:2379',
    'advertise-address': primaryAddresses(families).node(controlPlaneNode),
    'allow-privileged': true,
    'authorization-mode': 'Node,RBAC',
    'service-cluster-ip-range': inEachFamily(families, ({ services }) => services),
    'client-ca-file': `${pki}/ca.crt`,
    'tls-cert-file': `${pki}/apiserver.crt`,
    'tls-private-key-file': `${pki}/apiserver.key`,
    'kubelet-client-certificate': `${pki}/apiserver-kubelet-client.crt`,
    'kubelet-client-key': `${pki}/apiserver-kubelet-client.key`,
    'kubelet-preferred-address-types': 'InternalIP',
    'service-account-issuer': 'https://kubernetes.default.svc.cluster.local',
    'service-account-key-file': `${pki}/sa.pub`,
    'service-account-signing-key-file': `${pki}/sa.key`,
    // A DNS spec needs this, and it is still alpha in 1.34.
    ...(kubernetesVersion.startsWith('v1.34.') ? { 'feature-gates': 'RelaxedServiceNameValidation=true' } : {}),
  }),
  'services.d/kube-controller-manager': service('kube-controller-manager', {
    ...controller,
    'root-ca-file': `${pki}/ca.crt`,
    'service-account-private-key-file': `${pki}/sa.key`,
  }),
  'services.d/kube-scheduler': service('kube-scheduler', controller),
})

function kubeadm(kubernetesVersion: string, families: readonly IpFamily[]): string {
  const apiVersion = `kubeadm.k8s.io/${Number(kubernetesVersion.split('.')[1]) < 31 ? 'v1beta3' : 'v1beta4'}`
  const documents = [
    {
      apiVersion,
      kind: 'InitConfiguration',
      localAPIEndpoint: { advertiseAddress: primaryAddresses(families).node(controlPlaneNode) },
      nodeRegistration: { name: controlPlaneNode, criSocket: 'unix:///run/containerd/containerd.sock' },
    },
    {
      apiVersion,
      kind: 'ClusterConfiguration',
      kubernetesVersion,
      certificatesDir: pki,
      imageRepository: 'kubeadm.test',
      networking: {
        podSubnet: inEachFamily(families, ({ pods }) => pods),
        serviceSubnet: inEachFamily(families, ({ services }) => services),
      },
    },
    // The size of the conntrack table is a machine-wide setting.
    { apiVersion: 'kubeproxy.config.k8s.io/v1alpha1', kind: 'KubeProxyConfiguration', conntrack: { maxPerCore: 0 } },
  ]
  return documents.map((document) => stringify(document)).join('---\n')
}
