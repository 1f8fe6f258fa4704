# Every night on kind, with images from the real Dockerfiles: the e2e scenarios and Kubernetes' own network specs in each
# IP family, and the Gateway API conformance suite.
name: e2e

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  e2e:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        suite: [scenarios, upstream]
        family: [ipv4, dual, ipv6]
        include: [{ suite: gateway, family: ipv4 }]
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0 } # the upgrade scenario builds the previous release
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: { node-version: 26 }
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with: { go-version-file: test/originals/go.mod, cache-dependency-path: test/originals/go.sum }
      - uses: azure/setup-helm@2f5e7bc67f1f9972ab16657bb795f36d8f04de0e # v5.1.0
      - run: go install sigs.k8s.io/kind@v0.34.0
      - name: Create the cluster
        run: |
          echo 'networking: { ipFamily: ${{ matrix.family }} }' | cat test/e2e/kind.yaml - > "$RUNNER_TEMP/kind.yaml"
          kind create cluster --config "$RUNNER_TEMP/kind.yaml" --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait 5m
      - run: npm run e2e -- --kubeconfig "$RUNNER_TEMP/kubeconfig" ${{ matrix.suite != 'scenarios' && format('--{0}', matrix.suite) || '' }}
      - if: failure()
        run: kind export logs "$RUNNER_TEMP/logs"
      - if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: "logs-${{ matrix.suite }}-${{ matrix.family }}", path: "${{ runner.temp }}/logs" }
