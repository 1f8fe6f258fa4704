# Copy to .github/workflows/ of a repository with manifests. No cluster, no root, a few seconds.
name: networking
on: pull_request
permissions:
  contents: read
jobs:
  networking:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 2 }
      - uses: actions/setup-node@v4
        with: { node-version: 22 }
      # Kubewire is a development dependency: see docs/install-tools.md.
      - run: npm ci && echo "$PWD/node_modules/.bin" >> "$GITHUB_PATH"
      # Misconfigurations, as annotations of the changed lines.
      - run: kubewire lint -f manifests -o github
      # What must stay true, as a report that the CI shows.
      - run: kubewire test scenarios -o junit > junit.xml
      # What the pull request changes, as a summary for its readers.
      - run: kubewire diff HEAD^:manifests manifests -o markdown >> "$GITHUB_STEP_SUMMARY" || test $? -eq 1
      # The same in TypeScript.
      - run: npx vitest run
