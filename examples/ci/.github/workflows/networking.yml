# The workflow of this example; `kubewire init --ci` writes one for your repository. No cluster, no root, a few seconds.
name: networking
on: pull_request
permissions:
  contents: read
jobs:
  networking:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 2 }
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      # Kubewire is a development dependency: see docs/install-tools.md.
      - run: npm ci && echo "$PWD/node_modules/.bin" >> "$GITHUB_PATH"
      # Misconfigurations, as annotations of the changed lines.
      - run: kubewire lint -o github
      # What must stay true, as a report that the CI shows.
      - run: kubewire test scenarios -o junit > junit.xml
      # The same in TypeScript.
      - run: npx vitest run
      # What the pull request changes, as a summary for its readers. It fails for the sections of diff.failOn.
      - run: kubewire diff HEAD^ HEAD -o markdown >> "$GITHUB_STEP_SUMMARY"
        if: ${{ !cancelled() }}
