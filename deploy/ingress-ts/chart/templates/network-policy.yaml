{{- $controller := .Values.controller }}
{{- if $controller.networkPolicy.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ingress.controller" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ingress.selector" . | nindent 6 }}
      app.kubernetes.io/component: controller
  {{- if $controller.networkPolicy.ingressOnly }}
  policyTypes: [Ingress]
  {{- else }}
  policyTypes: [Ingress, Egress]
  egress: [{}]
  {{- end }}
  ingress:
    - ports:
        {{- range $port := $controller.containerPort }}
        - { port: {{ $port }}, protocol: TCP }
        {{- end }}
        - { port: {{ $controller.metrics.port }}, protocol: TCP }
        {{- if $controller.admissionWebhooks.enabled }}
        - { port: {{ $controller.admissionWebhooks.port }}, protocol: TCP }
        {{- end }}
        {{- if include "ingress.gatewayEndpoints" . }}
        - { port: 20000, endPort: 29999, protocol: TCP }
        - { port: 20000, endPort: 29999, protocol: UDP }
        {{- end }}
        {{- range $protocol := list "tcp" "udp" }}
        {{- range $port, $target := index $.Values $protocol }}
        - { port: {{ $port }}, protocol: {{ upper $protocol }} }
        {{- end }}
        {{- end }}
{{- end }}
{{- if and .Values.defaultBackend.enabled (.Values.defaultBackend.networkPolicy).enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "ingress.backend" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.backendLabels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ingress.selector" . | nindent 6 }}
      app.kubernetes.io/component: default-backend
  policyTypes: [Ingress{{ if not .Values.defaultBackend.networkPolicy.ingressOnly }}, Egress{{ end }}]
  ingress:
    - ports: [{ port: {{ .Values.defaultBackend.port }}, protocol: TCP }]
{{- end }}
