groups:
  - name: coredns-ts
    rules:
      # `up` names no program, so a target is known by what it exported before, and then by this alert itself.
      - alert: DnsDown
        expr: up == 0 and on (job, instance) (last_over_time(kubewire_dns_shed_total[1h]) or ALERTS{alertname="DnsDown"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The DNS server on {{ $labels.instance }} cannot be scraped"
          description: Check whether its Pod runs, and the log of its previous container.
      - alert: DnsAbsent
        expr: absent(kubewire_dns_shed_total) unless on () ALERTS{alertname="DnsDown"}
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no Pod of coredns-ts"
          description: Either none runs, or none is scraped. No other alert can fire meanwhile.
      - alert: DnsServerErrors
        expr: sum by (instance) (rate(coredns_dns_responses_total{rcode="SERVFAIL"}[5m])) / sum by (instance) (rate(coredns_dns_responses_total[5m])) > 0.03
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} answers {{ $value | humanizePercentage }} of queries with SERVFAIL"
          description: Check the upstream servers, and whether the Pod has synced with the API server.
      - alert: DnsSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(coredns_dns_request_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 query duration of {{ $labels.instance }} is above 1 s"
          description: Check upstream latency and CPU throttling.
      - alert: DnsForwardBroken
        expr: rate(coredns_forward_healthcheck_broken_total[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "All upstreams of a forward directive on {{ $labels.instance }} are unhealthy"
          description: Check that the Pod can reach its upstream servers.
      - alert: DnsForwardRejects
        expr: rate(coredns_forward_max_concurrent_rejects_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} rejects queries because forward has reached max_concurrent"
          description: Clients get REFUSED. Look for a slow upstream or a query flood.
      - alert: DnsPanics
        expr: increase(coredns_panics_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} recovered from an unexpected exception"
          description: The server keeps running. Report the logged error as a bug.
      - alert: DnsCorefileRefused
        expr: kubewire_dns_reload_failing > 0 or increase(coredns_reload_failed_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} failed to reload its Corefile, or a hosts or zone file"
          description: The previous configuration stays active, but new Pods may fail to start. The log has the reason.
      - alert: DnsProgrammingSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(coredns_kubernetes_dns_programming_duration_seconds_bucket[10m]))) > 30
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Endpoint changes take {{ $value | humanizeDuration }} (p99) to reach DNS on {{ $labels.instance }}"
          description: Check for watch errors, control plane delays and clock skew.
      - alert: DnsShedding
        expr: sum by (instance, kind) (rate(kubewire_dns_shed_total[5m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is shedding load ({{ $labels.kind }}) to stay within its memory limit"
          description: Check the upstreams' latency, then raise the limit or add replicas.
      - alert: DnsOutOfTouch
        expr: kubewire_apiserver_silence_seconds > 180 and on (job, instance) coredns_build_info
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not heard from the API server for {{ $value | humanizeDuration }}"
          description: It answers from the Services and endpoints that it last saw. The log has the watch errors.
