# The whole test run in four shards on the Node of the images, and the quick run on the older supported ones.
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
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
      - id: cache
        uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: upstream-programs.tar
          key: upstream-${{ hashFiles('test/originals/go.*', 'test/originals/ingress2gateway/go.*', 'tools/setup/originals.mjs') }}
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version-file: test/originals/go.mod, cache: false }
      - if: steps.cache.outputs.cache-hit != 'true'
        run: CGO_ENABLED=0 node tools/setup/originals.mjs && tar -cf upstream-programs.tar test/originals/bin
      # The test containers have no micromamba, which tools/setup/node-versions.mjs would use.
      - name: Take each version of Node from its image
        run: |
          for major in 20 24 26; do
            mkdir -p "node-$major/bin"
            docker cp "$(docker create "node:$major-bookworm-slim"):/usr/local/bin/node" "node-$major/bin/"
          done
          tar -cf upstream-nodes.tar node-20 node-24 node-26
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with: { name: upstream-programs, path: upstream-*.tar, retention-days: 1 }

  shard:
    needs: upstream-programs
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    container:
      image: node:26-bookworm
      options: --privileged # network namespaces, iptables and nginx
    strategy:
      fail-fast: false
      matrix:
        shard: [dns, proxy, ingress, tools]
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with: { fetch-depth: 0 } # the upgrade tests read the released commits
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with: { name: upstream-programs }
      - run: |
          mkdir -p ~/.cache/kubewire && tar -xf upstream-nodes.tar -C ~/.cache/kubewire
          tar -xf upstream-programs.tar && rm upstream-*.tar
      - run: .ci/run --shard ${{ matrix.shard }}
      - if: matrix.shard == 'proxy'
        run: npm run test:soak -- --minutes 3

  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: node:${{ matrix.node }}-bookworm
      options: --privileged
    strategy:
      fail-fast: false
      matrix:
        node: [20, 22, 24]
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm test
