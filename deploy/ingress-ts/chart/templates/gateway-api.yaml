{{- /* After `helm upgrade --reuse-values` from a release without gatewayAPI, its defaults are missing. */}}
{{- $gateway := default dict .Values.gatewayAPI }}
{{- if and $gateway.enabled (dig "gatewayClass" "create" true $gateway) }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: {{ dig "gatewayClass" "name" "kubewire" $gateway }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
  annotations:
    # Helm deletes the controller and its permissions first, so it would wait forever for the finalizer of a class in use.
    helm.sh/resource-policy: keep
spec:
  controllerName: {{ default "kubewire/ingress-ts" $gateway.controllerName }}
{{- end }}
{{- if include "ingress.gatewayEndpoints" . }}
---
# Carries no traffic. The controller copies its endpoints to the Services of Gateways in other namespaces.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "ingress.gatewayEndpoints" . }}
  namespace: {{ include "ingress.namespace" . }}
  labels:
    {{- include "ingress.controllerLabels" . | nindent 4 }}
spec:
  clusterIP: None
  selector:
    {{- include "ingress.selector" . | nindent 4 }}
    app.kubernetes.io/component: controller
{{- end }}
