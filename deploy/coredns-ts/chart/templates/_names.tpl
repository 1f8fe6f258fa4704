{{/* Names, labels and selectors that every manifest of the chart shares. */}}
{{- define "coredns.fullname" -}}
{{- $base := default .Release.Name .Values.fullnameOverride -}}
{{- if or .Values.fullnameOverride (contains .Chart.Name $base) -}}
{{- $base | trunc 63 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" $base (default .Chart.Name .Values.nameOverride) | trunc 63 | trimSuffix "-" -}}
{{- end -}}
{{- end }}

{{- define "coredns.selector" -}}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- if .Values.isClusterService }}
k8s-app: {{ default .Chart.Name .Values.k8sAppLabelOverride | quote }}
{{- end }}
app.kubernetes.io/name: {{ .Chart.Name | quote }}
{{- end }}

{{/* Values files of the CoreDNS chart select their Pods with these two. An umbrella chart may redefine them, so the selector does not use them. */}}
{{- define "coredns.name" }}{{ get (include "coredns.selector" . | fromYaml) "app.kubernetes.io/name" }}{{ end }}
{{- define "coredns.k8sapplabel" }}{{ get (include "coredns.selector" . | fromYaml) "k8s-app" }}{{ end }}

{{- define "coredns.labels" -}}
{{ include "coredns.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
{{- if .Values.isClusterService }}
kubernetes.io/cluster-service: "true"
kubernetes.io/name: CoreDNS
{{- end }}
{{- with .Values.customLabels }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "coredns.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "coredns.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end }}

{{- define "coredns.clusterRoleName" -}}
{{- default (include "coredns.fullname" .) .Values.clusterRole.nameOverride -}}
{{- end }}

{{/* Every port that a server block listens on: what the Service (for = "service") or the container needs of it, as a YAML list. */}}
{{- define "coredns.ports" -}}
{{- $for := .for -}}
{{- $seen := dict -}}
{{- range .servers }}
{{- $port := int (default 53 .port) -}}
{{- $protocols := dict -}}
{{- range (default (list (dict "zone" ".")) .zones) }}
{{- $scheme := default "dns://" .scheme -}}
{{- if or (eq $scheme "tls://") (eq $scheme "grpc://") (eq $scheme "https://") -}}{{- $_ := set $protocols "TCP" true -}}
{{- else -}}{{- $_ := set $protocols "UDP" true -}}{{- if .use_tcp -}}{{- $_ := set $protocols "TCP" true -}}{{- end -}}{{- end -}}
{{- end -}}
{{- $server := . -}}
{{- range $protocol := keys $protocols | sortAlpha }}
{{- $name := printf "%s-%d" (lower $protocol) $port -}}
{{- if not (hasKey $seen $name) -}}
{{- $_ := set $seen $name true }}
- name: {{ $name }}
  protocol: {{ $protocol }}
{{- if eq $for "service" }}
  port: {{ int (default $port $server.servicePort) }}
  targetPort: {{ $name }}
{{- with $server.nodePort }}
  nodePort: {{ int . }}
{{- end }}
{{- else }}
  containerPort: {{ $port }}
{{- with $server.hostPort }}
  hostPort: {{ int . }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A values file copied from the CoreDNS chart names CoreDNS's image. This chart installs its own instead. */}}
{{- define "coredns.namesUpstreamImage" -}}
{{- if regexMatch `(^|/)(coredns|registry\.k8s\.io|k8s\.gcr\.io)/coredns$` .Values.image.repository }}true{{ end }}
{{- end }}

{{- define "coredns.image" -}}
{{- if include "coredns.namesUpstreamImage" . -}}
registry.example.org/kubewire/coredns-ts:{{ .Chart.AppVersion }}
{{- else -}}
{{ .Values.image.repository }}:{{ default .Chart.AppVersion .Values.image.tag }}
{{- end }}
{{- end }}

{{/* Known values that the chart overrides, separated by spaces. */}}
{{- define "coredns.overriddenValues" -}}
{{- if include "coredns.namesUpstreamImage" . }}image.repository{{ if .Values.image.tag }} image.tag{{ end }}{{ end }}
{{- if or .Values.existingConfigMap .Values.deployment.skipConfig }}
{{- range list "extraConfig" "zoneFiles" }}{{ if index $.Values . }} {{ . }}{{ end }}{{ end }}
{{- end }}
{{- end }}

{{/* What may surprise although no value is ignored, one line each. */}}
{{- define "coredns.differences" -}}
{{- $differences := list }}
{{- if not (include "coredns.namesUpstreamImage" .) }}
{{- $differences = append $differences (include "coredns.otherVersion" (list . "image.tag" .Values.image.tag)) }}
{{- end }}
{{- with ((.Values.resources).limits).cpu }}
{{- $limit := toString . }}
{{- $millicores := mulf (trimSuffix "m" $limit) (hasSuffix "m" $limit | ternary 1 1000) }}
{{- if le $millicores 250.0 }}
{{- $differences = append $differences (printf "resources.limits.cpu: %s slows the start and delays some answers; remove it (see docs/migrate-coredns.md)" $limit) }}
{{- end }}
{{- end }}
{{- compact $differences | join "\n" }}
{{- end }}

{{/* A label selector, from a label selector (as the CoreDNS chart takes it) or from plain labels. */}}
{{- define "coredns.labelSelector" -}}
{{- if or .matchLabels .matchExpressions }}{{ toJson . }}{{ else }}{{ dict "matchLabels" . | toJson }}{{ end }}
{{- end }}
