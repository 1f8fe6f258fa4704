apiVersion: v2
name: ingress-ts
description: Ingress controller that reads ingress-nginx's flags, ConfigMap and annotations. Values are named as in its chart.
type: application
version: 0.11.0
appVersion: "0.11.0"
kubeVersion: ">=1.28.0-0"
