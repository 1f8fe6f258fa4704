# Every night, the property tests on a new seed. The log starts and ends with the command that repeats the run.
name: properties

on:
  schedule:
    - cron: "47 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  properties:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24 }
      - run: npx --yes pnpm@10.34.8 install --frozen-lockfile
      # Each row of a table is a property, and the longest file has about 140.
      - run: node tools/properties.mjs --seconds 45

  patience:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24 }
      - uses: actions/setup-go@40f1582b2485089dde7abd97c1529aa768e1baff # v5.6.0
        with: { go-version-file: test/originals/go.mod, cache-dependency-path: test/originals/go.sum }
      - run: npx --yes pnpm@10.34.8 install --frozen-lockfile && node tools/setup/originals.mjs
      - run: sudo env "PATH=$PATH" node tools/setup/system-packages.mjs nftables iproute2 conntrack
      # Fails if kube-proxy gets its first rules from a slow or distant API server much sooner than kube-proxy-ts.
      - run: sudo env "PATH=$PATH" npm run patience

  heap:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with: { node-version: 24 }
      - run: npx --yes pnpm@10.34.8 install --frozen-lockfile
      # Fails if an object takes more than 110% of the heap that it took in the last release.
      - run: npm run bench:heap
