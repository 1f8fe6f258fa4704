groups:
  - name: kube-proxy-ts
    rules:
      # `up` names no program, so a target is known by what it exported before, and then by this alert itself.
      - alert: ServiceProxyDown
        expr: up == 0 and on (job, instance) (last_over_time(kubewire_proxy_config_restart_pending[1h]) or ALERTS{alertname="ServiceProxyDown"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The Service proxy on {{ $labels.instance }} cannot be scraped"
          description: The node's rules stay, but follow no change. Check whether its Pod runs, and its log.
      - alert: ServiceProxyAbsent
        expr: absent(kubewire_proxy_config_restart_pending) unless on () ALERTS{alertname="ServiceProxyDown"}
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no Pod of kube-proxy-ts"
          description: Either none runs, or none is scraped. No other alert can fire meanwhile.
      - alert: ServiceProxyUnhealthy
        expr: increase(kubeproxy_proxy_healthz_total{code!="200"}[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The Service proxy on {{ $labels.instance }} is failing its health check"
          description: Either syncs are overdue or the Node is being removed.
      - alert: ServiceProxyRestoreFails
        expr: increase(kubeproxy_sync_proxy_rules_iptables_restore_failures_total[10m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "iptables-restore is failing on {{ $labels.instance }}"
          description: The rules are stale until a retry succeeds. The log has the error.
      - alert: ServiceProxyNftFails
        expr: increase(kubeproxy_sync_proxy_rules_nftables_sync_failures_total[10m]) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "nft is failing on {{ $labels.instance }}"
          description: The rules are stale until a retry succeeds. The log has the error.
      - alert: ServiceProxyPartialRestoreFails
        expr: increase(kubeproxy_sync_proxy_rules_iptables_partial_restore_failures_total[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Incremental iptables syncs keep failing on {{ $labels.instance }}"
          description: Another program may be changing the proxy's chains.
      - alert: ServiceProxyBehind
        expr: kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds - kubeproxy_sync_proxy_rules_last_timestamp_seconds > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last successful sync on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind the newest change"
          description: Check the log for failed syncs.
      - alert: ServiceProxySlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(kubeproxy_network_programming_duration_seconds_bucket[10m]))) > 30
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Endpoint changes take {{ $value | humanizeDuration }} (p99) to reach the rules on {{ $labels.instance }}"
          description: Check sync duration, control plane delays and clock skew.
      - alert: ServiceWithoutLocalEndpoints
        expr: max by (instance, traffic_policy) (kubeproxy_sync_proxy_rules_no_local_endpoints_total) > 0
        for: 30m
        labels: { severity: info }
        annotations:
          summary: "{{ $value }} Services with {{ $labels.traffic_policy }}TrafficPolicy Local have no endpoint on {{ $labels.instance }}"
          description: The node drops the traffic that this policy covers.
      - alert: ServiceProxyOutOfTouch
        expr: kubewire_apiserver_silence_seconds > 180 and on (job, instance) kubeproxy_sync_proxy_rules_service_changes_total
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not heard from the API server for {{ $value | humanizeDuration }}"
          description: The rules stay as they were at the last sync. The log has the watch errors.
      - alert: ServiceProxyRestartPending
        expr: kubewire_proxy_config_restart_pending > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs another configuration than its file has"
          description: Its next restart will use the file. Finish the rollout or restore the ConfigMap.
      - alert: ServiceProxyLeftoverRules
        expr: increase(kubewire_proxy_leftover_removal_failures_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot remove the rules of another proxy mode"
          description: They may send connections to endpoints that are gone. The log has the reason.
