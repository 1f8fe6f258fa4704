// Wording may change and messages quote the user's names, so code decides on fields and never on a message.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { sourceFiles } from './source-files.mjs'

const root = fileURLToPath(new URL('../..', import.meta.url))
const prose = '(?:message|fallback|failure|what|why|note|subject|summary|fix|where)'
const readsProse = new RegExp(
  [
    String.raw`\b${prose}\??\.(?:includes|startsWith|endsWith|match|search)\(`,
    String.raw`\.(?:test|exec)\((?:[\w.?]+\.)?${prose}\)`,
    String.raw`\.(?:test|exec)\(\x60.*\$\{${prose}\}`,
    String.raw`\b${prose} [!=]== '\w+ `,
  ].join('|'),
)

/** The files that may, and why. */
const exceptions = [
  [
    /mini-apiserver\/|ingress-ts\/src\/(?:nginx\/|startup\/weak-signatures)|nginx-gen\/.*\/quarantine\//,
    'the messages are those of nginx or of the API server',
  ],
  [/coredns-ts\/src\/process\/daemon-log|dns-core\/src\/server\/query-dns/, "the log lines have CoreDNS's format"],
  [
    /cluster\/doubt|input\/read-manifests|lint\/run-lint|manifests\/src\/files\/validate-object/,
    "they look for a variable in the user's own text, which the message quotes",
  ],
  [/shorten-explanation|print-diagnosis|hop-path/, 'they only omit text that repeats'],
  [/kube-proxy-ts\/src\/report\/suggest-fix/, 'the messages are those of iptables and nft'],
  [
    /starter\/propose-config|templating\/start-helm-chart|repository\/(?:release-renderer|chart-dependencies)|kustomize-copy/,
    'the messages are those of kustomize and Helm',
  ],
  [/values\/pattern/, 'its subject is that of a regex'],
  [/transport\/go-trust/, 'the messages are those of OpenSSL'],
]

it.each(['/port/.test(error.message)', "what.startsWith('unknown')", "step.what === 'passes on'"])(
  'finds %s',
  (line) => {
    expect(line).toMatch(readsProse)
  },
)

it('no code decides by a message that we wrote', () => {
  const found = sourceFiles(root)
    .filter(
      (path) =>
        /^(?:packages|apps)\/[^/]+\/src\/.*(?<!\.test)\.ts$/.test(path) &&
        !exceptions.some(([paths]) => paths.test(path)),
    )
    .flatMap((path) =>
      readFileSync(join(root, path), 'utf8')
        .split('\n')
        .filter((line) => readsProse.test(line))
        .map((line) => `${path}: ${line.trim()}`),
    )
  expect(found).toEqual([])
})
