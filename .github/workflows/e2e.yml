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
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with: { fetch-depth: 0 } # the upgrade scenario builds the previous release
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with: { node-version: 26 }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version-file: test/originals/go.mod, cache-dependency-path: test/originals/go.sum }
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
      - run: go install sigs.k8s.io/kind@v0.30.0
      - name: Create the cluster
        run: |
          echo 'networking: { ipFamily: ${{ matrix.family }} }' | cat test/e2e/kind.yaml - > "$RUNNER_TEMP/kind.yaml"
          kind create cluster --config "$RUNNER_TEMP/kind.yaml" --kubeconfig "$RUNNER_TEMP/kubeconfig" --wait 5m
      - run: npm run e2e -- --kubeconfig "$RUNNER_TEMP/kubeconfig" ${{ matrix.suite != 'scenarios' && format('--{0}', matrix.suite) || '' }}
      - if: failure()
        run: kind export logs "$RUNNER_TEMP/logs"
      - if: failure()
        uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: { name: "logs-${{ matrix.suite }}-${{ matrix.family }}", path: "${{ runner.temp }}/logs" }
