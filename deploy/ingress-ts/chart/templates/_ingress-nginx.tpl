{{/* What a values file of the ingress-nginx chart needs to work here. */}}

{{/*
Takes a list: the root context and a text. Expands the text's templates, which may use those of ingress-nginx.
Those are renamed, not defined: template names are global, and both charts may be part of one umbrella chart.
*/}}
{{- define "ingress.expand" -}}
{{- $text := last . }}
{{- range $theirs, $ours := dict "name" "nameLabel" "fullname" "fullname" "namespace" "namespace" "labels" "labels" "selectorLabels" "selector" "serviceAccountName" "serviceAccountName" "controller.fullname" "controller" "controller.electionID" "electionID" "defaultBackend.fullname" "backend" "admissionWebhooks.fullname" "admission" }}
{{- $text = regexReplaceAll (printf `((?:include|template)\s+\\?")ingress-nginx\.%s(\\?")` $theirs) $text (printf "${1}ingress.%s${2}" $ours) }}
{{- end }}
{{- tpl $text (first .) }}
{{- end }}

{{/*
Takes a list: the root context, and `controller` or `defaultBackend`. Prints JSON: the Pod's `fields` for placement, and
`differences` to report. A selector for the name or release `ingress-nginx` gets this release's instead.
*/}}
{{- define "ingress.placement" -}}
{{- $root := first . }}
{{- $component := last . }}
{{- $values := get $root.Values $component }}
{{- $fields := include "ingress.expand" (list $root (include "ingress.fields" (list $values "affinity" "topologySpreadConstraints"))) | fromYaml }}
{{- with $fields.Error }}{{ fail (printf "%s.affinity or topologySpreadConstraints: %s" $component .) }}{{ end }}
{{- $labels := merge (dict) (default dict $values.podLabels) (include (eq $component "controller" | ternary "ingress.controllerLabels" "ingress.backendLabels") $root | fromYaml) }}
{{- $antiAffinity := default dict ($fields.affinity).podAntiAffinity }}
{{- $antiTerms := default list $antiAffinity.requiredDuringSchedulingIgnoredDuringExecution }}
{{- range $antiAffinity.preferredDuringSchedulingIgnoredDuringExecution }}{{ $antiTerms = append $antiTerms .podAffinityTerm }}{{ end }}
{{- $differences := list }}
{{- range $path, $terms := dict "affinity.podAntiAffinity" $antiTerms "topologySpreadConstraints" $fields.topologySpreadConstraints }}
{{- range $term := $terms }}
{{- with ($term).labelSelector }}
{{- $given := toJson . }}
{{- include "ingress.renameSelector" (list . $labels) }}
{{- if and (include "ingress.selectorMisses" (list . $labels)) (regexMatch "nginx|ingress|controller|backend" $given) }}
{{- $differences = append $differences (printf "%s.%s: the selector %s does not match this release's Pods, so it does not separate them" $component $path $given) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- dict "fields" $fields "differences" $differences | toJson }}
{{- end }}

{{/* Takes a list: a label selector, which it changes, and the labels of this release's Pods. */}}
{{- define "ingress.renameSelector" -}}
{{- $selector := first . }}
{{- range $key, $own := pick (last .) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
{{- if eq (toString (get (default dict $selector.matchLabels) $key)) "ingress-nginx" }}{{ $_ := set $selector.matchLabels $key $own }}{{ end }}
{{- range $selector.matchExpressions }}
{{- if and (eq .key $key) (eq .operator "In") (has "ingress-nginx" .values) }}{{ $_ := set . "values" (append (without .values "ingress-nginx") $own | uniq) }}{{ end }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes a list: a label selector and labels. Not empty if they do not match. */}}
{{- define "ingress.selectorMisses" -}}
{{- $labels := last . }}
{{- range $key, $value := (first .).matchLabels }}{{ if ne (toString (get $labels $key)) (toString $value) }}true{{ end }}{{ end }}
{{- range (first .).matchExpressions }}
{{- $isFound := has .operator (list "In" "NotIn") | ternary (has (get $labels .key) (default list .values)) (hasKey $labels .key) }}
{{- if ne $isFound (has .operator (list "In" "Exists")) }}true{{ end }}
{{- end }}
{{- end }}

{{/*
The controller's replicas. Two Pods need two nodes if they use host ports, and may not be able to share a volume: then the
default is ingress-nginx's, unless the release already runs with another number.
*/}}
{{- define "ingress.replicas" -}}
{{- $controller := .Values.controller }}
{{- $hasClaim := false }}
{{- range $controller.extraVolumes }}{{ if .persistentVolumeClaim }}{{ $hasClaim = true }}{{ end }}{{ end }}
{{- if not (kindIs "invalid" $controller.replicaCount) }}{{ $controller.replicaCount }}
{{- else if or $controller.hostNetwork $controller.hostPort.enabled $hasClaim (($controller.affinity).podAntiAffinity).requiredDuringSchedulingIgnoredDuringExecution }}
{{- lookup "apps/v1" "Deployment" (include "ingress.namespace" .) (include "ingress.controller" .) | dig "spec" "replicas" 1 }}
{{- else }}2
{{- end }}
{{- end }}

{{/* What works differently although no value is ignored, one line each. */}}
{{- define "ingress.differences" -}}
{{- $differences := (include "ingress.placement" (list . "controller") | fromJson).differences }}
{{- if .Values.defaultBackend.enabled }}
{{- $differences = concat $differences (include "ingress.placement" (list . "defaultBackend") | fromJson).differences }}
{{- end }}
{{- if and (regexMatch "owasp-modsecurity-crs\"?:\"?true|owasp-modsecurity-crs/" (toJson .Values.controller.config)) (not (.Values.controller.coreRuleSet).configMapName) }}
{{- $differences = append $differences "controller.config: the image has core rule set 3.3, where ingress-nginx has version 4; controller.coreRuleSet mounts that" }}
{{- end }}
{{- $monitor := .Values.controller.metrics.serviceMonitor }}
{{- if and .Values.controller.metrics.enabled $monitor.enabled (kindIs "invalid" $monitor.honorLabels) }}
{{- $differences = append $differences "controller.metrics.serviceMonitor.honorLabels: true by default here, so the label exported_namespace becomes namespace; set it to choose" }}
{{- end }}
{{- with include "ingress.otherVersion" (list . "controller.image.tag" (include "ingress.image" . | fromJson).tag) }}
{{- $differences = append $differences . }}
{{- end }}
{{- join "\n" $differences }}
{{- end }}
