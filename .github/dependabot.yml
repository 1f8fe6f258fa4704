version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    groups:
      compatible: { update-types: [minor, patch] }

  - package-ecosystem: docker
    directories: [/deploy/coredns-ts, /deploy/kube-proxy-ts, /deploy/ingress-ts]
    schedule: { interval: weekly }
    groups:
      base-images: { patterns: ["*"] }

  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
    groups:
      actions: { patterns: ["*"] }
