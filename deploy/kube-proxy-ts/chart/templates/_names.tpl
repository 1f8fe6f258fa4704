{{- define "proxy.fullname" -}}
{{- $base := default .Release.Name .Values.fullnameOverride -}}
{{- if or .Values.fullnameOverride (contains .Chart.Name $base) -}}
{{- $base | trunc 63 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" $base (default .Chart.Name .Values.nameOverride) | trunc 63 | trimSuffix "-" -}}
{{- end -}}
{{- end }}

{{- define "proxy.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "proxy.labels" -}}
{{ include "proxy.selector" . }}
k8s-app: {{ .Chart.Name }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "proxy.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "proxy.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end }}

{{/* Known values that another value overrides, separated by spaces. */}}
{{- define "proxy.overriddenValues" -}}
{{- if .Values.existingConfigMap }}
{{- range $field, $value := .Values.config }}
{{- if not (has (print $field "=" $value) (list "mode=iptables" "clusterCIDR=")) }} config.{{ $field }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Anti-affinity holds in both directions and counts terminating Pods, so neither proxy starts until the other is gone. */}}
{{- define "proxy.affinity" -}}
{{- $affinity := deepCopy (default dict .Values.affinity) }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $selector := dict "matchLabels" (dict "k8s-app" "kube-proxy") }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "namespaces" (list "kube-system") "labelSelector" $selector }}
{{- $terms := append (dig "podAntiAffinity" $required list $affinity) $term }}
{{- mergeOverwrite $affinity (dict "podAntiAffinity" (dict $required $terms)) | toJson }}
{{- end }}

{{/* The configuration file of the Pods. `helm template` cannot read an existing ConfigMap, and then this is empty. */}}
{{- define "proxy.configText" -}}
{{- if .Values.existingConfigMap }}
{{- dig "data" "config.conf" "" (lookup "v1" "ConfigMap" .Release.Namespace .Values.existingConfigMap) }}
{{- else }}
{{- merge (dict "apiVersion" "kubeproxy.config.k8s.io/v1alpha1" "kind" "KubeProxyConfiguration") .Values.config | toYaml }}
{{- end }}
{{- end }}

{{/* The `host` and `port` of an address in the configuration, as JSON. Takes the root, the field and its default port. */}}
{{- define "proxy.bindAddress" -}}
{{- $address := get (include "proxy.configText" (index . 0) | fromYaml) (index . 1) | default "" | toString }}
{{- $place := dict "port" (index . 2) }}
{{- if regexMatch `^(\[.*\]|[^:]*):[0-9]+$` $address }}
{{- $_ := set $place "port" (regexFind "[0-9]+$" $address | atoi) }}
{{- $address = regexReplaceAll ":[0-9]+$" $address "" | trimAll "[]" }}
{{- end }}
{{- if not (has $address (list "" "0.0.0.0" "::")) }}
{{- $_ := set $place "host" $address }}
{{- end }}
{{- toJson $place }}
{{- end }}

{{/* What may surprise although no value is ignored. */}}
{{- define "proxy.differences" -}}
{{- include "proxy.otherVersion" (list . "image.tag" .Values.image.tag) }}
{{- end }}
