{{/*
The controller's image, as JSON: `reference`, `tag`, and the values that were `overridden` to get it.
A values file copied from the ingress-nginx chart names ingress-nginx's image. This chart installs its own instead.
*/}}
{{- define "ingress.image" -}}
{{- $image := .Values.controller.image }}
{{- $dropped := list }}
{{- range list "image" "repository" }}
{{- if regexMatch `(^|/)ingress-nginx/controller(-chroot)?$` (toString (get $image .)) }}{{ $dropped = append $dropped . }}{{ end }}
{{- end }}
{{- if and $dropped $image.digest }}{{ $dropped = append $dropped "digest" }}{{ end }}
{{- if and $dropped (regexMatch `^v1\.\d+\.\d+` (toString $image.tag)) }}{{ $dropped = append $dropped "tag" }}{{ end }}
{{- $overridden := list }}
{{- range $dropped }}
{{- $image = omit $image . }}
{{- $overridden = append $overridden (print "controller.image." .) }}
{{- end }}
{{- $registry := default .Values.global.image.registry $image.registry }}
{{- if has $registry (list "registry.k8s.io" "k8s.gcr.io") }}
{{- $overridden = append $overridden (empty $image.registry | ternary "global.image.registry" "controller.image.registry") }}
{{- $registry = "registry.example.org" }}
{{- end }}
{{- $image = merge (dict "registry" $registry) $image (dict "image" "kubewire/ingress-ts" "tag" .Chart.AppVersion) }}
{{- dict "reference" (include "ingress.imageReference" $image) "tag" $image.tag "overridden" $overridden | toJson }}
{{- end }}

{{- define "ingress.imageReference" -}}
{{ default (printf "%s/%s" .registry .image) .repository }}:{{ .tag }}{{ with .digest }}@{{ . }}{{ end }}
{{- end }}

{{/* Known values that the chart overrides, separated by spaces. */}}
{{- define "ingress.overriddenValues" -}}
{{- (include "ingress.image" . | fromJson).overridden | join " " }}
{{- if .Values.controller.hostNetwork }}
{{- range $name, $_ := omit (default dict .Values.controller.sysctls) "net.ipv4.ip_unprivileged_port_start" }}
{{- if hasPrefix "net." $name }} controller.sysctls.{{ $name }}{{ end }}
{{- end }}
{{- end }}
{{- end }}
