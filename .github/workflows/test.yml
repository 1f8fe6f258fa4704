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
      - uses: actions/checkout@v4
      - id: cache
        uses: actions/cache@v4
        with:
          path: upstream-programs.tar
          key: upstream-${{ hashFiles('test/originals/go.*', 'tools/setup/originals.mjs') }}
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/setup-go@v5
        with: { go-version-file: test/originals/go.mod, cache: false }
      - if: steps.cache.outputs.cache-hit != 'true'
        run: CGO_ENABLED=0 node tools/setup/originals.mjs && tar -cf upstream-programs.tar test/originals/bin
      - uses: actions/upload-artifact@v4
        with: { name: upstream-programs, path: upstream-programs.tar, retention-days: 1 }

  test:
    needs: upstream-programs
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      image: ${{ matrix.image }}
      options: --privileged # network namespaces, iptables and nginx
    strategy:
      fail-fast: false
      matrix:
        image: ["node:20-bookworm", "node:22-bookworm", "node:24-bookworm", "node:26-bookworm"]
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 } # the upgrade tests read the released commits
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/download-artifact@v4
        with: { name: upstream-programs }
      - run: tar -xf upstream-programs.tar && rm upstream-programs.tar
      - run: .ci/run
      - run: npm run soak -- --minutes 3
