// For each alert, a fault that raises it and one that stays just short of it. Values are in promtool's notation, with one
// sample a minute: `0+60x90` rises by one a second for 90 minutes, and `_` is a missing sample.

import type { RunningName } from './running-daemons.ts'

/** Replaces the values of one exported series, or of all buckets of one histogram. */
export interface Change {
  readonly metric: string
  /** Other values for labels that the series has. */
  readonly labels?: Readonly<Record<string, string>>
  readonly values: string | ((labels: Readonly<Record<string, string>>) => string)
}

/** What happens to the target of a daemon: from the tenth minute on, or with `blips` for the last three. */
export type Outage = 'down' | 'gone' | 'blips' | 'restarts elsewhere'

export interface AlertCase {
  readonly alert: string
  readonly daemon: RunningName
  readonly fires: readonly Change[] | Outage
  readonly quiet: readonly Change[] | Outage
}

const stays = (metric: string, value: number): Change => ({ metric, values: `${value}x90` })
const rises = (metric: string, perMinute: number, labels = {}): Change => ({
  metric,
  labels,
  values: `0+${perMinute}x90`,
})
const roseOnce = (metric: string, minute: number, labels = {}): Change => ({
  metric,
  labels,
  values: `0x${minute} 1x90`,
})
const takes = (histogram: string, seconds: number): Change => ({
  metric: `${histogram}_bucket`,
  values: ({ le }) => (le === '+Inf' || Number(le) >= seconds ? '0+60x90' : '0x90'),
})

type Faults = Pick<AlertCase, 'fires' | 'quiet'>
const above = (metric: string, fires: number, quiet: number): Faults => ({
  fires: [stays(metric, fires)],
  quiet: [stays(metric, quiet)],
})
const keepsRising = (metric: string, labels = {}): Faults => ({
  fires: [rises(metric, 1, labels)],
  quiet: [roseOnce(metric, 87, labels)],
})
const roseLately = (metric: string): Faults => ({ fires: [roseOnce(metric, 87)], quiet: [roseOnce(metric, 70)] })
const slow = (histogram: string, fires: number, quiet: number): Faults => ({
  fires: [takes(histogram, fires)],
  quiet: [takes(histogram, quiet)],
})
const share = (metric: string, good: object, bad: object, fires: number, quiet: number): Faults => ({
  fires: [rises(metric, 100 - fires, good), rises(metric, fires, bad)],
  quiet: [rises(metric, 100 - quiet, good), rises(metric, quiet, bad)],
})
const down: Faults = { fires: 'down', quiet: 'blips' }
const absent: Faults = { fires: 'gone', quiet: 'restarts elsewhere' }
const outOfTouch = above('kubewire_apiserver_silence_seconds', 181, 180)

const rules = 'kubeproxy_sync_proxy_rules'
const nginx = 'nginx_ingress_controller'
const daySeconds = 24 * 3600

const byDaemon: Readonly<Record<RunningName, Readonly<Record<string, Faults>>>> = {
  'coredns-ts': {
    DnsDown: down,
    DnsAbsent: absent,
    DnsOutOfTouch: outOfTouch,
    DnsServerErrors: share('coredns_dns_responses_total', { rcode: 'NOERROR' }, { rcode: 'SERVFAIL' }, 4, 2),
    DnsSlow: slow('coredns_dns_request_duration_seconds', 2, 0.5),
    DnsForwardBroken: keepsRising('coredns_forward_healthcheck_broken_total'),
    DnsForwardRejects: keepsRising('coredns_forward_max_concurrent_rejects_total'),
    DnsPanics: roseLately('coredns_panics_total'),
    DnsCorefileRefused: roseLately('coredns_reload_failed_total'),
    DnsProgrammingSlow: slow('coredns_kubernetes_dns_programming_duration_seconds', 60, 10),
    DnsShedding: keepsRising('kubewire_dns_shed_total'),
  },
  'kube-proxy-ts': {
    ServiceProxyDown: down,
    ServiceProxyAbsent: absent,
    ServiceProxyOutOfTouch: outOfTouch,
    ServiceProxyUnhealthy: keepsRising('kubeproxy_proxy_healthz_total', { code: '503' }),
    ServiceProxyRestoreFails: keepsRising(`${rules}_iptables_restore_failures_total`),
    ServiceProxyNftFails: keepsRising(`${rules}_nftables_sync_failures_total`),
    ServiceProxyPartialRestoreFails: keepsRising(`${rules}_iptables_partial_restore_failures_total`),
    ServiceProxyBehind: above(`${rules}_last_queued_timestamp_seconds`, 61, 60),
    ServiceProxySlow: slow('kubeproxy_network_programming_duration_seconds', 60, 10),
    ServiceWithoutLocalEndpoints: {
      ...above(`${rules}_no_local_endpoints_total`, 1, 0),
      quiet: [roseOnce(`${rules}_no_local_endpoints_total`, 70)],
    },
    ServiceProxyRestartPending: {
      ...above('kubewire_proxy_config_restart_pending', 1, 0),
      quiet: [roseOnce('kubewire_proxy_config_restart_pending', 40)],
    },
    ServiceProxyLeftoverRules: keepsRising('kubewire_proxy_leftover_removal_failures_total'),
  },
  'ingress-ts': {
    IngressDown: down,
    IngressAbsent: absent,
    IngressOutOfTouch: outOfTouch,
    IngressQuarantined: above(`${nginx}_quarantined_ingress`, 1, 0),
    IngressRejected: above(`${nginx}_rejected_ingress`, 1, 0),
    IngressReloadFailed: above(`${nginx}_config_last_reload_successful`, 0, 1),
    IngressServerErrors: share(`${nginx}_requests`, { status: '200' }, { status: '502' }, 6, 4),
    IngressSlow: slow(`${nginx}_request_duration_seconds`, 10, 2),
    IngressOrphaned: above(`${nginx}_orphan_ingress`, 1, 0),
    IngressCertificateExpires: above(`${nginx}_ssl_expire_time_seconds`, 6 * daySeconds, 8 * daySeconds),
    IngressReloadsOften: {
      fires: [rises(`${nginx}_reload_reasons`, 2)],
      quiet: [rises(`${nginx}_reload_reasons`, 0.9)],
    },
    IngressPushFailing: above(`${nginx}_data_push_failing`, 1, 0),
    IngressSettingRejected: above(`${nginx}_rejected_setting`, 1, 0),
  },
}

export const alertCases: readonly AlertCase[] = Object.entries(byDaemon).flatMap(([daemon, alerts]) =>
  Object.entries(alerts).map(([alert, faults]) => ({ alert, daemon: daemon as RunningName, ...faults })),
)

/** Every other series of a healthy daemon stays at zero. */
export const healthyValues: Readonly<Record<string, number>> = {
  [`${nginx}_config_last_reload_successful`]: 1,
  [`${nginx}_ssl_expire_time_seconds`]: 90 * daySeconds,
}
