# Builds and starts the images of each architecture, and keeps them with their SBOMs: for a release, for a rebuild, and for
# a pull request that changes how they are built.
name: images

on:
  pull_request:
    paths:
      - .dockerignore
      - .github/workflows/images.yml
      - deploy/*/Dockerfile
      - deploy/launch
      - deploy/main.cjs
      - tools/build/**
  workflow_call:
    inputs:
      ref: { type: string, default: "" }

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  images:
    runs-on: ${{ matrix.arch == 'arm64' && 'ubuntu-24.04-arm' || 'ubuntu-24.04' }}
    timeout-minutes: 40
    strategy:
      matrix:
        arch: [amd64, arm64]
    env:
      ARCH: ${{ matrix.arch }}
      DAEMONS: coredns-ts kube-proxy-ts ingress-ts
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with: { ref: "${{ inputs.ref }}" }
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with: { node-version: 26 }
      - run: node tools/release.mjs --build-to release --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - name: Start each image
        run: |
          start() { docker run --rm --read-only --security-opt no-new-privileges --cap-drop ALL --cap-add NET_BIND_SERVICE "$@"; }
          # Docker lets every user bind low ports unless told otherwise. Without a Corefile, the server answers any name.
          dns=$(start --detach --sysctl net.ipv4.ip_unprivileged_port_start=1024 --publish 127.0.0.1:1053:53/udp "coredns-ts:$ARCH")
          timeout 30 sh -c 'until dig @127.0.0.1 -p 1053 +time=1 example.org | grep NOERROR; do sleep 1; done'
          docker stop "$dns"
          start "kube-proxy-ts:$ARCH" --version
          start --entrypoint nft "kube-proxy-ts:$ARCH" --version
          start "ingress-ts:$ARCH" /nginx-ingress-controller --version
          start "ingress-ts:$ARCH" nginx -v
      - id: syft
        uses: anchore/sbom-action/download-syft@e22c389904149dbc22b58101806040fa8d37a610 # v0.24.0
      - name: Write the SBOMs
        run: |
          for daemon in $DAEMONS; do
            "$SYFT" "docker:$daemon:$ARCH" -o "cyclonedx-json=release/$daemon-image-$ARCH.cdx.json"
          done
        env:
          SYFT: ${{ steps.syft.outputs.cmd }}
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: { name: "release-images-${{ matrix.arch }}", path: release }
