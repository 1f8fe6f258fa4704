apiVersion: v2
name: kube-proxy-ts
description: Service proxy that reads kube-proxy's configuration and writes its chains. One per node.
type: application
version: 0.11.0
appVersion: "0.11.0"
kubeVersion: ">=1.28.0-0"
