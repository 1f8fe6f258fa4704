# Every week, the latest release is built again with fresh packages, and pushed under new tags. See docs/development/releasing.md.
name: rebuild

on:
  schedule:
    - cron: "37 4 * * 1"
  workflow_dispatch:

concurrency: release

permissions:
  contents: read

defaults:
  run:
    shell: bash

env:
  GH_TOKEN: ${{ github.token }}
  GH_REPO: ${{ github.repository }}

jobs:
  latest:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      tag: ${{ steps.release.outputs.tag }}
    steps:
      # Only an approved run creates a GitHub release, so a tag that is still waiting is never built.
      - id: release
        run: |
          tag=$(gh release list --json tagName,isLatest --jq '.[] | select(.isLatest) | .tagName')
          echo "tag=$tag" >> "$GITHUB_OUTPUT"

  images:
    needs: latest
    if: needs.latest.outputs.tag != ''
    uses: ./.github/workflows/images.yml
    with:
      ref: ${{ needs.latest.outputs.tag }}

  publish:
    needs: [latest, images]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write # the images and the charts
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { ref: "${{ needs.latest.outputs.tag }}", path: source, persist-credentials: false }
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with: { pattern: release-*, merge-multiple: true }
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with: { node-version: 26 }
      - uses: azure/setup-helm@2f5e7bc67f1f9972ab16657bb795f36d8f04de0e # v5.1.0
      - name: Push the images and the charts
        run: |
          sudo apt-get update && sudo apt-get install -y skopeo buildah
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          node source/tools/release.mjs "ghcr.io/${GITHUB_REPOSITORY,,}" --from . --rebuild
