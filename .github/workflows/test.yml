# The whole test run and three minutes of changes and faults, on each Node that is supported.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  upstream-programs:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - id: cache
        uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: upstream-programs.tar
          key: upstream-${{ hashFiles('test/originals/go.*', 'tools/setup/originals.mjs') }}
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
        with: { go-version-file: test/originals/go.mod, cache: false }
      - if: steps.cache.outputs.cache-hit != 'true'
        run: CGO_ENABLED=0 node tools/setup/originals.mjs && tar -cf upstream-programs.tar test/originals/bin
      # The test containers have no micromamba, which tools/setup/newer-nodes.mjs would use.
      - name: Take the newer Nodes from their images
        run: |
          for major in 24 26; do
            mkdir -p "node-$major/bin"
            docker cp "$(docker create "node:$major-bookworm-slim"):/usr/local/bin/node" "node-$major/bin/"
          done
          tar -cf upstream-nodes.tar node-24 node-26
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with: { name: upstream-programs, path: upstream-*.tar, retention-days: 1 }

  test:
    needs: upstream-programs
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: ${{ matrix.image }}
      options: --privileged # network namespaces, iptables and nginx
    strategy:
      fail-fast: false
      matrix:
        image: ["node:20-bookworm", "node:22-bookworm", "node:24-bookworm", "node:26-bookworm"]
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with: { fetch-depth: 0 } # the upgrade tests read the released commits
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with: { name: upstream-programs }
      - run: |
          mkdir -p ~/.cache/kubewire && tar -xf upstream-nodes.tar -C ~/.cache/kubewire
          tar -xf upstream-programs.tar && rm upstream-*.tar
      - run: .ci/run
      - run: npm run soak -- --minutes 3
