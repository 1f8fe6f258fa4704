// `npm run demo`: from a fresh clone to a running demo cluster with one command. Sets the machine up, bundles, then
// hands over to `kubewire up`; words after `--` go there: `npm run demo -- --once`, `npm run demo -- -f my-manifests`.
// Plain Node without dependencies.

import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { handOver } from './setup/hand-over.mjs'
import { asOwner } from './setup/owner.mjs'
import { quietEnv, root, setUp } from './setup/set-up.mjs'
import { nodeAsRoot } from './setup/shell-words.mjs'
import { systemPackages } from './setup/system-packages.mjs'

process.exitCode = await main(process.argv.slice(2))

async function main(words) {
  const say = (line) => console.error(line)
  // An ordinary user gets one remedy from the tour, which installs the packages too.
  const { ok } = setUp(say, process.getuid?.() === 0 ? systemPackages : new Map())
  if (!ok) {
    say('the dependencies could not be installed')
    return 1
  }
  say('bundling')
  const bundle = spawnSync(process.execPath, [join(root, 'tools/bundle.mjs')], {
    cwd: root,
    ...asOwner(quietEnv),
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  if (bundle.status !== 0) return 1
  const given = words.some((word) => /^(?:-f|--filename|-k|--kustomize)/.test(word))
  const shop = given ? [] : ['-f', join(root, 'examples/shop')]
  process.env['KUBEWIRE_DEMO_AS_ROOT'] = nodeAsRoot([join(root, 'tools/demo.mjs'), ...words])
  return handOver([join(root, 'apps/kubewire/dist/main.js'), 'up', ...words, ...shop])
}
