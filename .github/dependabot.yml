version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 2 } # longer than minimumReleaseAge in pnpm-workspace.yaml
    ignore:
      - dependency-name: "@types/ws" # see pnpm-workspace.yaml
      # Node 20 must run everything.
      - { dependency-name: "@types/node", update-types: ["version-update:semver-major"] }
      - { dependency-name: "@kubernetes/client-node", update-types: ["version-update:semver-major"] }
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
