{{- define "ingress.readRules" }}
- apiGroups: [networking.k8s.io]
  resources: [ingresses]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [ingresses/status]
  verbs: [patch]
- apiGroups: [""]
  resources: [configmaps]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [services, secrets]
  verbs: [get, list, watch]
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- if (.Values.gatewayAPI).enabled }}
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways, listenersets, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes, referencegrants, backendtlspolicies]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [gateways/status, listenersets/status, httproutes/status, grpcroutes/status, tlsroutes/status, tcproutes/status, udproutes/status, backendtlspolicies/status]
  verbs: [update]
{{- end }}
{{- if include "ingress.gatewayEndpoints" . }}
- apiGroups: [""]
  resources: [services]
  verbs: [create, patch, delete]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [create, patch]
{{- end }}
{{- end }}
{{- define "ingress.subject" }}
subjects:
  - kind: ServiceAccount
    name: {{ include "ingress.serviceAccountName" . }}
    namespace: {{ include "ingress.namespace" . }}
{{- end }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "ingress.serviceAccountName" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if .Values.rbac.create }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "ingress.fullname" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
rules:
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list]
  {{- if (.Values.gatewayAPI).enabled }}
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses]
    verbs: [list, watch, patch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status]
    verbs: [update]
  {{- end }}
  {{- if not (include "ingress.isScoped" .) }}
  {{- include "ingress.readRules" . | nindent 2 }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "ingress.fullname" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "ingress.fullname" . }}
{{- include "ingress.subject" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "ingress.fullname" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "ingress.electionID" . | quote }}]
    verbs: [get, update]
  {{- if include "ingress.gatewayEndpoints" . }}
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ include "ingress.electionID" . }}-gateway-ports"]
    verbs: [update]
  {{- end }}
  {{- if or .Values.controller.hostOwnership (contains "host-ownership" (toJson .Values.controller.extraArgs)) }}
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ include "ingress.electionID" . }}-host-owners"]
    verbs: [update]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "ingress.fullname" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "ingress.fullname" . }}
{{- include "ingress.subject" . }}
{{- if include "ingress.isScoped" . }}
---
# The one namespace that is watched.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "ingress.fullname" . }}-scope
  namespace: {{ default (include "ingress.namespace" .) .Values.controller.scope.namespace }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
rules:
  {{- include "ingress.readRules" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "ingress.fullname" . }}-scope
  namespace: {{ default (include "ingress.namespace" .) .Values.controller.scope.namespace }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "ingress.fullname" . }}-scope
{{- include "ingress.subject" . }}
{{- end }}
{{- end }}
