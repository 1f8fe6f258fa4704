groups:
  - name: ingress-ts
    rules:
      # `up` names no program, so a target is known by what it exported before, and then by this alert itself.
      - alert: IngressDown
        expr: up == 0 and on (job, instance) (last_over_time(nginx_ingress_controller_build_info[1h]) and on (job, instance) last_over_time(kubewire_apiserver_silence_seconds[1h]) or ALERTS{alertname="IngressDown"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The ingress controller on {{ $labels.instance }} cannot be scraped"
          description: Check whether its Pod runs, and the log of its previous container.
      - alert: IngressAbsent
        expr: absent(nginx_ingress_controller_build_info and on (job, instance) kubewire_apiserver_silence_seconds) unless on () ALERTS{alertname="IngressDown"}
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus finds no Pod of ingress-ts"
          description: Either none runs, or none is scraped. No other alert can fire meanwhile.
      - alert: IngressQuarantined
        expr: max by (namespace, ingress) (nginx_ingress_controller_quarantined_ingress) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Ingress {{ $labels.namespace }}/{{ $labels.ingress }} is quarantined because nginx rejects its configuration"
          description: Its last good version is served, if there is one. Its Quarantined Event has nginx's error.
      - alert: IngressRejected
        expr: max by (namespace, ingress) (nginx_ingress_controller_rejected_ingress) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Ingress {{ $labels.namespace }}/{{ $labels.ingress }} is not served as written because it has an error"
          description: Its Warning Events name the error, and say what is served instead.
      - alert: IngressReloadFailed
        expr: nginx_ingress_controller_config_last_reload_successful == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.controller_pod }} cannot apply changes to nginx"
          description: The previous configuration stays active. The Pod's RELOAD Event has the error, such as a full disk or a name that does not resolve.
      - alert: IngressServerErrors
        expr: sum by (namespace, ingress) (rate(nginx_ingress_controller_requests{status=~"5.."}[5m])) / sum by (namespace, ingress) (rate(nginx_ingress_controller_requests[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the responses of Ingress {{ $labels.namespace }}/{{ $labels.ingress }} are 5xx"
          description: Check its backends, its Events and the access log.
      - alert: IngressSlow
        expr: histogram_quantile(0.99, sum by (ingress, le) (rate(nginx_ingress_controller_request_duration_seconds_bucket[5m]))) > 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The p99 request duration of Ingress {{ $labels.ingress }} is above 5 s"
          description: Compare request time with upstream response time in the access log.
      - alert: IngressOrphaned
        expr: max by (namespace, ingress, type) (nginx_ingress_controller_orphan_ingress) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "Ingress {{ $labels.namespace }}/{{ $labels.ingress }} has an unavailable backend ({{ $labels.type }})"
          description: Check that the Service exists and has ready endpoints.
      - alert: IngressCertificateExpires
        expr: min by (host, namespace, secret_name) (nginx_ingress_controller_ssl_expire_time_seconds) - time() < 7 * 24 * 3600
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.host }} ({{ $labels.namespace }}/{{ $labels.secret_name }}) expires in {{ $value | humanizeDuration }}"
          description: Renew the Secret. No restart is needed.
      - alert: IngressReloadsOften
        expr: sum by (controller_pod, reason) (increase(nginx_ingress_controller_reload_reasons[1h])) > 60
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.controller_pod }} reloaded nginx {{ $value }} times in an hour (reason: {{ $labels.reason }})"
          description: The Pod's RELOAD Events say what changed.
      - alert: IngressPushFailing
        expr: max by (controller_pod, kind) (nginx_ingress_controller_data_push_failing) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "nginx in {{ $labels.controller_pod }} rejects updates to its {{ $labels.kind }}"
          description: It serves stale data. The Pod's PushFailed Event has nginx's error.
      - alert: IngressSettingRejected
        expr: max by (key) (nginx_ingress_controller_rejected_setting) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The ConfigMap key {{ $labels.key }} has an invalid value"
          description: The ConfigMap's Events say why, and what applies instead.
      - alert: IngressOutOfTouch
        expr: kubewire_apiserver_silence_seconds > 180 and on (job, instance) nginx_ingress_controller_build_info
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has not heard from the API server for {{ $value | humanizeDuration }}"
          description: It serves the routes and endpoints that it last saw. The log has the watch errors.
