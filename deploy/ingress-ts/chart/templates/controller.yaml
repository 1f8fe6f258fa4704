{{- $controller := .Values.controller }}
{{- $kinds := list $controller.kind }}
{{- if eq $controller.kind "Both" }}{{ $kinds = list "Deployment" "DaemonSet" }}{{ end }}
{{- range $kind := $kinds }}
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata:
  name: {{ include "ingress.controller" $ }}
  namespace: {{ include "ingress.namespace" $ }}
  labels:
    {{- include "ingress.controllerLabels" $ | nindent 4 }}
  {{- with merge (include "ingress.valuesAnnotations" $ | fromYaml) (default dict $controller.annotations) }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "ingress.selector" $ | nindent 6 }}
      app.kubernetes.io/component: controller
  revisionHistoryLimit: {{ $.Values.revisionHistoryLimit }}
  minReadySeconds: {{ $controller.minReadySeconds }}
  {{- if and (eq $kind "Deployment") (not $controller.autoscaling.enabled) }}
  replicas: {{ include "ingress.replicas" $ }}
  {{- end }}
  {{- if and (eq $kind "Deployment") $controller.progressDeadlineSeconds }}
  progressDeadlineSeconds: {{ $controller.progressDeadlineSeconds }}
  {{- end }}
  {{- with $controller.updateStrategy }}
  {{ if eq $kind "Deployment" }}strategy{{ else }}updateStrategy{{ end }}:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  template:
    metadata:
      labels:
        {{- include "ingress.controllerLabels" $ | nindent 8 }}
        {{- with $controller.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $controller.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "ingress.pod" $ | nindent 6 }}
{{- end }}

{{- define "ingress.pod" }}
{{- $controller := .Values.controller }}
{{- /* The controller reads its ConfigMap from the API server. The volume only makes a new Pod wait until it exists. */}}
{{- $waitsForConfigMap := eq (default (include "ingress.namespace" .) $controller.configMapNamespace) (include "ingress.namespace" .) }}
{{- range $flag, $_ := $controller.extraArgs }}{{ if regexMatch "^configmap(=|$)" $flag }}{{ $waitsForConfigMap = false }}{{ end }}{{ end }}
{{- $needsTmp := true }}
{{- range $controller.extraVolumeMounts }}{{ if eq (clean .mountPath) "/tmp" }}{{ $needsTmp = false }}{{ end }}{{ end -}}
serviceAccountName: {{ include "ingress.serviceAccountName" . }}
automountServiceAccountToken: {{ .Values.serviceAccount.automountServiceAccountToken }}
terminationGracePeriodSeconds: {{ $controller.terminationGracePeriodSeconds }}
dnsPolicy: {{ $controller.dnsPolicy }}
{{ include "ingress.fields" (list $controller "hostNetwork" "hostname" "shareProcessNamespace" "dnsConfig" "priorityClassName" "runtimeClassName" "nodeSelector" "tolerations") }}
{{ include "ingress.expand" (list . (include "ingress.fields" (list $controller "hostAliases"))) }}
{{- with (include "ingress.placement" (list . "controller") | fromJson).fields }}
{{ toYaml . }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- $security := deepCopy (default dict $controller.podSecurityContext) }}
{{- $alreadySet := list }}
{{- range $security.sysctls }}{{ $alreadySet = append $alreadySet .name }}{{ end }}
{{- range $name, $value := include "ingress.expandedStrings" (list . $controller.sysctls) | fromJson }}
{{- if not (or (has $name $alreadySet) (and $controller.hostNetwork (hasPrefix "net." $name))) }}
{{- $_ := set $security "sysctls" (append (default list $security.sysctls) (dict "name" $name "value" $value)) }}
{{- end }}
{{- end }}
securityContext: {{ toJson $security }}
{{- $coreRules := ($controller.coreRuleSet).configMapName }}
{{- $coreRulesPath := "/etc/nginx/owasp-modsecurity-crs" }}
{{- if or $coreRules $controller.extraInitContainers }}
initContainers:
  {{- if $coreRules }}
  - name: core-rules
    image: {{ (include "ingress.image" . | fromJson).reference | quote }}
    imagePullPolicy: {{ $controller.image.pullPolicy }}
    command: [sh, -c, {{ .Files.Get "files/unpack-core-rules.sh" | toJson }}, unpack, /archive, {{ $coreRulesPath }}]
    securityContext: {{ include "ingress.containerSecurityContext" (list $controller) }}
    resources: {{ toJson $controller.resources }}
    volumeMounts:
      - { name: core-rules-archive, mountPath: /archive, readOnly: true }
      - { name: core-rules, mountPath: {{ $coreRulesPath }} }
  {{- end }}
  {{- with $controller.extraInitContainers }}
  {{- include "ingress.expand" (list $ (toYaml .)) | nindent 2 }}
  {{- end }}
{{- end }}
containers:
  - name: {{ $controller.containerName }}
    image: {{ (include "ingress.image" . | fromJson).reference | quote }}
    imagePullPolicy: {{ $controller.image.pullPolicy }}
    args:
      - /nginx-ingress-controller
      {{- include "ingress.args" . | nindent 6 }}
    env:
      - name: POD_NAME
        valueFrom: { fieldRef: { fieldPath: metadata.name } }
      - name: POD_NAMESPACE
        valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
      {{- with $controller.extraEnvs }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    securityContext: {{ include "ingress.containerSecurityContext" (list $controller "NET_BIND_SERVICE") }}
    {{- range $field := list "lifecycle" "startupProbe" "livenessProbe" "readinessProbe" "resources" "resizePolicy" }}
    {{- with index $controller $field }}
    {{ $field }}:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    {{- end }}
    ports:
      {{- range $name, $port := $controller.containerPort }}
      - name: {{ $name }}
        containerPort: {{ $port }}
        protocol: TCP
        {{- if $controller.hostPort.enabled }}
        hostPort: {{ default $port (index $controller.hostPort.ports $name) }}
        {{- end }}
      {{- end }}
      {{- if $controller.metrics.enabled }}
      - { name: {{ $controller.metrics.portName }}, containerPort: {{ $controller.metrics.port }}, protocol: TCP }
      {{- end }}
      {{- if $controller.admissionWebhooks.enabled }}
      - { name: webhook, containerPort: {{ $controller.admissionWebhooks.port }}, protocol: TCP }
      {{- end }}
      {{- range $protocol := list "tcp" "udp" }}
      {{- range $port, $target := index $.Values $protocol }}
      - name: {{ include "ingress.portName" (dict "prefix" $.Values.portNamePrefix "port" $port "protocol" $protocol) }}
        containerPort: {{ $port }}
        protocol: {{ upper $protocol }}
        {{- if $controller.hostPort.enabled }}
        hostPort: {{ $port }}
        {{- end }}
      {{- end }}
      {{- end }}
    volumeMounts:
      - { name: run, mountPath: /run/ingress-ts }
      {{- if $waitsForConfigMap }}
      {{- /* The kubelet ignores a volume that no container mounts. */}}
      - { name: ingress-ts-config-map, mountPath: /etc/ingress-ts-config-map, readOnly: true }
      {{- end }}
      {{- if $needsTmp }}
      - { name: tmp, mountPath: /tmp }
      {{- end }}
      {{- if $controller.admissionWebhooks.enabled }}
      - { name: webhook-cert, mountPath: /usr/local/certificates, readOnly: true }
      {{- end }}
      {{- if $controller.extension.configMapName }}
      - { name: extension, mountPath: /etc/ingress-ts/extension, readOnly: true }
      {{- end }}
      {{- if $coreRules }}
      - { name: core-rules, mountPath: {{ $coreRulesPath }}, readOnly: true }
      {{- end }}
      {{- with $controller.extraVolumeMounts }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
  {{- with $controller.extraContainers }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
volumes:
  - name: run
    emptyDir: { medium: Memory }
  {{- if $waitsForConfigMap }}
  - { name: ingress-ts-config-map, configMap: { name: {{ include "ingress.controller" . | quote }} } }
  {{- end }}
  {{- if $needsTmp }}
  {{- /* On disk: nginx buffers request bodies here. */}}
  - name: tmp
    emptyDir: {}
  {{- end }}
  {{- if $controller.admissionWebhooks.enabled }}
  - name: webhook-cert
    secret:
      secretName: {{ include "ingress.admissionSecret" . }}
      items:
        - { key: tls.crt, path: cert }
        - { key: tls.key, path: key }
  {{- end }}
  {{- with $controller.extension.configMapName }}
  - name: extension
    configMap:
      name: {{ . }}
  {{- end }}
  {{- with $coreRules }}
  - { name: core-rules-archive, configMap: { name: {{ quote . }} } }
  - { name: core-rules, emptyDir: {} }
  {{- end }}
  {{- with $controller.extraVolumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
