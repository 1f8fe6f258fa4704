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
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with: { ref: "${{ needs.latest.outputs.tag }}", path: source, persist-credentials: false }
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with: { pattern: release-*, merge-multiple: true }
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with: { node-version: 26 }
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
      - name: Push the images and the charts
        run: |
          sudo apt-get update && sudo apt-get install -y skopeo buildah
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          node source/tools/release.mjs "ghcr.io/${GITHUB_REPOSITORY,,}" --from . --rebuild
