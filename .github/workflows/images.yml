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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { ref: "${{ inputs.ref }}" }
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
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
        uses: anchore/sbom-action/download-syft@dfcb83b97731532d72be422cbc51ee64adb6fd56 # v0.24.4
      - name: Write the SBOMs
        run: |
          for daemon in $DAEMONS; do
            "$SYFT" "docker:$daemon:$ARCH" -o "cyclonedx-json=release/$daemon-image-$ARCH.cdx.json"
          done
        env:
          SYFT: ${{ steps.syft.outputs.cmd }}
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with: { name: "release-images-${{ matrix.arch }}", path: release }
