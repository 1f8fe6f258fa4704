apiVersion: v2
name: coredns-ts
description: Cluster DNS that reads CoreDNS's Corefile. Values are named as in the chart of CoreDNS.
type: application
version: 0.11.0
appVersion: "0.11.0"
kubeVersion: ">=1.28.0-0"
