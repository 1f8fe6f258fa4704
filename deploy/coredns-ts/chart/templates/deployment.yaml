{{- if .Values.deployment.enabled }}
{{- $name := default (include "coredns.fullname" .) .Values.deployment.name }}
{{- $selector := include "coredns.labelSelector" (default (include "coredns.selector" . | fromYaml) .Values.deployment.selector) }}
{{- /* Helm would update the Service before the API server rejects the Deployment, and leave the Service without endpoints. */}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- if ne (toJson .spec.selector) $selector }}
{{- fail (printf "the selector of Deployment %s cannot change from %s to %s: keep k8sAppLabelOverride, isClusterService and deployment.selector as installed, or install a second release" $name (toJson .spec.selector) $selector) }}
{{- end }}
{{- end }}
{{- $extension := .Values.extension | default dict }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- $labels := include "coredns.labels" . | fromYaml }}
    {{- /* kubeadm takes a Deployment with this label for its own CoreDNS, and refuses to upgrade if it finds two. */}}
    {{- if eq (get $labels "k8s-app") "kube-dns" }}{{ $labels = omit $labels "k8s-app" }}{{ end }}
    {{- toYaml $labels | nindent 4 }}
  {{- with merge (include "coredns.valuesAnnotations" . | fromYaml) .Values.deployment.annotations .Values.customAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if not .Values.hpa.enabled }}
  replicas: {{ .Values.replicaCount }}
  {{- end }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      {{- toYaml .Values.rollingUpdate | nindent 6 }}
  selector: {{ $selector }}
  template:
    metadata:
      labels:
        {{- include "coredns.selector" . | nindent 8 }}
        {{- with merge (dict) .Values.podLabels .Values.customLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- /* A new Corefile is read by the reload plugin; without it, a new Pod reads it. */}}
        {{- $checksum := dict "checksum/config" (include (print $.Template.BasePath "/config-map.yaml") . | sha256sum) }}
        {{- mergeOverwrite $checksum (default dict .Values.podAnnotations) | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "coredns.serviceAccountName" . }}
      {{- if eq (toString .Values.automountServiceAccountToken) "false" }}
      automountServiceAccountToken: false
      {{- end }}
      {{- $priority := .Values.priorityClassName }}
      {{- if and (not $priority) .Values.isClusterService }}{{ $priority = "system-cluster-critical" }}{{ end }}
      {{- with $priority }}
      priorityClassName: {{ . }}
      {{- end }}
      dnsPolicy: {{ .Values.deployment.dnsPolicy }}
      {{- with .Values.deployment.dnsConfig }}
      dnsConfig:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- with .Values.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- tpl (toYaml .) $ | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- tpl (toYaml .) $ | nindent 8 }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: coredns
          image: {{ include "coredns.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - -conf
            - /etc/coredns/Corefile
            {{- if $extension.configMapName }}
            - {{ printf "-extension=/etc/coredns-extension/%s" (default "extension.mjs" $extension.configMapKey) | quote }}
            {{- end }}
          {{- with .Values.env }}
          env:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            {{- include "coredns.ports" (dict "servers" .Values.servers "for" "container") | trim | nindent 12 }}
            - { name: metrics, containerPort: 9153, protocol: TCP }
          {{- if .Values.livenessProbe.enabled }}
          livenessProbe:
            httpGet: { path: /health, port: 8080, scheme: HTTP }
            {{- omit .Values.livenessProbe "enabled" | toYaml | nindent 12 }}
          {{- end }}
          {{- if .Values.readinessProbe.enabled }}
          readinessProbe:
            httpGet: { path: /ready, port: 8181, scheme: HTTP }
            {{- omit .Values.readinessProbe "enabled" | toYaml | nindent 12 }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          {{- with .Values.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            - { name: config-volume, mountPath: /etc/coredns, readOnly: true }
            {{- if $extension.configMapName }}
            - { name: extension, mountPath: /etc/coredns-extension, readOnly: true }
            {{- end }}
            {{- range .Values.extraSecrets }}
            - { name: {{ .name }}, mountPath: {{ .mountPath }}, readOnly: true }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: config-volume
          configMap:
            name: {{ default (include "coredns.fullname" .) .Values.existingConfigMap }}
        {{- with $extension.configMapName }}
        - name: extension
          configMap:
            name: {{ . | quote }}
        {{- end }}
        {{- range .Values.extraSecrets }}
        - name: {{ .name }}
          secret:
            secretName: {{ .name }}
            defaultMode: {{ default 400 .defaultMode }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
