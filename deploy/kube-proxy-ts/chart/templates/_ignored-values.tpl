{{/*
Finds the values that are set but have no effect: those that files/known-values.yaml does not list. Reports them, and the
chart's `differences`: values that may not do what their author expects.
`pnpm run docs` copies deploy/ignored-values.tpl into each chart. Edit it there.
*/}}

{{/* The paths below .values that are unknown and not empty, separated by spaces. */}}
{{- define "proxy.unknownBelow" -}}
{{- range $key, $value := .values }}
{{- $known := get $.known $key }}
{{- $path := print $.prefix $key }}
{{- if and (kindIs "map" $known) (kindIs "map" $value) }}
{{- include "proxy.unknownBelow" (dict "values" $value "known" $known "prefix" (print $path ".")) }}
{{- else if and (eq (toString $known) "unsupported") (kindIs "map" $value) (hasKey $value "enabled") }}
{{- if $value.enabled }} {{ $path }}{{ end }}
{{- else if and (not (kindIs "bool" $known)) (include "proxy.isSet" (list $value)) }} {{ $path }}
{{- end }}
{{- end }}
{{- end }}

{{/* Not empty if the list's one item says anything. `false` and 0 do. */}}
{{- define "proxy.isSet" -}}
{{- if kindIs "map" (first .) }}
{{- range first . }}{{ include "proxy.isSet" (list .) }}{{ end }}
{{- else if not (has (toJson (first .)) (list "null" "[]" "\"\"")) }}true
{{- end }}
{{- end }}

{{/* A comma-separated list. `global` is not checked, because it is shared with other charts. */}}
{{- define "proxy.ignoredValues" -}}
{{- $known := .Files.Get "files/known-values.yaml" | fromYaml }}
{{- $unknown := include "proxy.unknownBelow" (dict "values" (omit .Values "global") "known" $known "prefix" "") }}
{{- $ignored := print $unknown " " (include "proxy.overriddenValues" .) | splitList " " | compact | sortAlpha | join ", " }}
{{- if and $ignored .Values.strictValues }}
{{- fail (printf "strictValues is set, and this chart would ignore these values: %s" $ignored) }}
{{- end }}
{{- $ignored }}
{{- end }}

{{/* A difference, given the root, a value's path and the image's tag. A tag that is no version, such as a commit, says nothing. */}}
{{- define "proxy.otherVersion" -}}
{{- $own := (first .).Chart.AppVersion }}
{{- $tag := toString (last .) }}
{{- $build := regexFind `^\d+\.\d+(\.\d+(-r\d+)?)?` (trimPrefix "v" $tag) }}
{{- if and $build (ne $build $own) }}
{{- printf "%s: the Pods run %s, but this chart is for Kubewire %s; " (index . 1) $tag $own }}
{{- if lt (include "proxy.sortableBuild" $build) (include "proxy.sortableBuild" $own) }}leave the tag empty to follow the chart
{{- else }}use the chart that was released with that image
{{- end }}
{{- end }}
{{- end }}

{{/* X.Y.Z or its rebuild X.Y.Z-rN, as text that sorts by age. The moving tag X.Y is the newest build of its minor version. */}}
{{- define "proxy.sortableBuild" -}}
{{- $numbers := regexFindAll `\d+` . -1 }}
{{- range $numbers }}{{ printf "%09d." (atoi .) }}{{ end }}
{{- if eq (len $numbers) 2 }}newest{{ end }}
{{- end }}

{{/* For the workload, because `helm template` and GitOps tools do not show the notes. */}}
{{- define "proxy.valuesAnnotations" -}}
{{- $annotations := dict }}
{{- with include "proxy.ignoredValues" . }}{{ $_ := set $annotations "kubewire/ignored-values" . }}{{ end }}
{{- with include "proxy.differences" . }}{{ $_ := set $annotations "kubewire/differences" . }}{{ end }}
{{- with $annotations }}{{ toYaml . }}{{ end }}
{{- end }}

{{- define "proxy.valuesNotes" -}}
{{- with include "proxy.differences" . }}

WARNING: these values may not do what you expect:
{{- nindent 2 . }}
{{- end }}
{{- with include "proxy.ignoredValues" . }}

WARNING: these values are set, but this chart ignores them (see docs/reference/helm-values.md):
{{- range splitList ", " . }}
  {{ . }}
{{- end }}
{{- end }}
{{- end }}
