import { configurationData, loadConfiguration, printConfiguration } from '@kubewire/iptables-gen/config'
import { describe, expect, it } from 'vitest'
import { readFlags } from './flags.ts'

const load = (argv: readonly string[], text = '') => loadConfiguration(readFlags(argv), async () => text)
const head = 'apiVersion: kubeproxy.config.k8s.io/v1alpha1\nkind: KubeProxyConfiguration\n'

// The flags set a single pair of sync periods, which appears in the section of the active mode.
const activeNftables = {
  iptables: { syncPeriod: '0s', minSyncPeriod: '0s', masqueradeAll: false },
  nftables: { syncPeriod: '5s', minSyncPeriod: '1s', masqueradeAll: true },
}

describe('the command line', () => {
  it.each([
    [['--cluster-cidr=10.244.0.0/16'], { clusterCIDR: '10.244.0.0/16' }],
    [['--iptables-min-sync-period=0'], { iptables: { minSyncPeriod: '0s' } }],
    [['--masquerade-all', '--iptables-masquerade-bit', '3'], { iptables: { masqueradeAll: true, masqueradeBit: 3 } }],
    [['--nodeport-addresses=primary,10.0.0.0/8'], { nodePortAddresses: ['primary', '10.0.0.0/8'] }],
    [['--healthz-port=1234', '--healthz-bind-address=192.0.2.1'], { healthzBindAddress: '192.0.2.1:1234' }],
    [['--healthz-port=1234'], { healthzBindAddress: '0.0.0.0:10256' }],
    [['--healthz-port=0'], { healthzBindAddress: '' }],
    [['--metrics-bind-address='], { metricsBindAddress: '127.0.0.1:10249' }],
    [['--bind-address=::'], { bindAddress: '::', metricsBindAddress: '127.0.0.1:10249' }],
    [['--proxy-mode=nftables', '--masquerade-all', '--iptables-sync-period=5s'], activeNftables],
    [['-v', '4', '--vmodule=a=1'], { logging: { verbosity: 4, vmodule: [{ filePattern: 'a', verbosity: 1 }] } }],
    [['--hostname-override= Edge-1 '], { hostnameOverride: 'edge-1' }],
    [['--feature-gates=AllowServiceExternalIPs=false'], { featureGates: { AllowServiceExternalIPs: false } }],
    [['--proxy-port-range=0-0', '--masquerade-all'], { iptables: { masqueradeAll: true } }],
    [['--conntrack_max_per_core=0'], { conntrack: { maxPerCore: 0 } }],
  ])('applies %j to the configuration', async (argv, wanted) => {
    const { configuration, problems } = await load(argv)
    expect(problems).toEqual([])
    expect(configuration && configurationData(configuration)).toMatchObject(wanted)
  })

  it('is overridden by a configuration file, except for --hostname-override and -v', async () => {
    const argv = ['--config=F', '--cluster-cidr=10.9.0.0/16', '--hostname-override= Edge-1 ', '-v=4']
    const { configuration } = await load(argv, `${head}clusterCIDR: 10.244.0.0/16\n`)
    expect(configuration?.clusterCidrs).toEqual(['10.244.0.0/16'])
    expect(configuration?.hostnameOverride).toBe('edge-1')
    expect(configuration?.verbosity).toBe(4)
  })

  it.each(['SidecarContainers=true', 'ExecProbeTimeout=false', 'MinimizeIPTablesRestore=true', 'Nonsense=true'])(
    'warns about the gate %s, which Kubernetes 1.37 rejects, and starts',
    async (gate) => {
      const { configuration, problems } = await load([`--feature-gates=${gate}`])
      expect(configuration).toBeDefined()
      expect(problems).toMatchObject([{ severity: 'warning', message: expect.stringContaining(gate.split('=')[0]) }])
    },
  )

  it('is rejected for unknown flags, invalid values, positional arguments and a blank node name', async () => {
    for (const argv of [
      ['--nonsense'],
      ['--bind-address=here'],
      ['--hostname-override=  '],
      ['--oom-score-adj=5000'],
      ['--metrics-port=0'],
      ['start'],
    ]) {
      const { configuration, problems } = await load(argv)
      expect(configuration).toBeUndefined()
      expect(problems.length).toBeGreaterThan(0)
    }
  })

  it('is rejected with --write-config-to if --healthz-bind-address has no port', async () => {
    const { problems } = await load(['--write-config-to=F', '--healthz-bind-address=192.0.2.1'])
    expect(problems.map(({ message }) => message)).toEqual(['Invalid value: "192.0.2.1": must be IP:port'])
  })

  it('prints the defaults as kube-proxy --write-config-to does', async () => {
    const { configuration } = await load([])
    const text = configuration === undefined ? '' : printConfiguration(configuration)
    expect(text.split('\n').slice(0, 12)).toEqual([
      'apiVersion: kubeproxy.config.k8s.io/v1alpha1',
      'bindAddress: 0.0.0.0',
      'bindAddressHardFail: false',
      'clientConnection:',
      '  acceptContentTypes: ""',
      '  burst: 10',
      '  contentType: application/vnd.kubernetes.protobuf',
      '  kubeconfig: ""',
      '  qps: 5',
      'clusterCIDR: ""',
      'configSyncPeriod: 15m0s',
      'conntrack:',
    ])
  })
})
