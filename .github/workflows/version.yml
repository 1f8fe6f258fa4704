# Keeps a pull request open that raises the versions as the notes in .changeset say. It publishes nothing.
name: version

on:
  push:
    branches: [main]

concurrency: version

permissions:
  contents: write
  pull-requests: write

jobs:
  version:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@v4
        with: { node-version: 24 }
      - run: npx --yes pnpm@10.34.8 install --frozen-lockfile
      - uses: changesets/action@v1
        with:
          version: npx pnpm@10.34.8 run next-version
        env:
          GITHUB_TOKEN: ${{ secrets.GITHUB_TOKEN }}
