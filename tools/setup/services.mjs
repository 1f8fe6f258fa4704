// Debian starts a service when its package is installed, and enables it at boot. The demo and the tests start their own
// processes, so the set-up prevents both. Plain Node without dependencies.

import { spawnSync } from 'node:child_process'
import { existsSync, lstatSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/** The exit code of policy-rc.d for "action forbidden" (README.policy-rc.d of init-system-helpers). */
const forbidden = 101
const policyText = `#!/bin/sh\n# Kubewire's set-up removes this file when apt-get ends.\nexit ${forbidden}\n`

/**
 * Runs `install`, which can then neither start nor restart a service, and disables what it enabled.
 *
 * @param {() => void} install
 * @param {string} [root] - of the file system
 * @returns {string[]} the names of what was disabled
 */
export function withoutNewServices(install, root = '/') {
  // An nginx that was there before would load our modules at its next start.
  const modules = [join(root, 'etc/nginx/modules-enabled')].filter((directory) => existsSync(directory))
  const links = () => [...bootLinks(root), ...modules.flatMap(entries)]
  const before = new Set(links())
  const allowStarts = forbidStarts(join(root, 'usr/sbin/policy-rc.d'))
  let added
  try {
    install()
  } finally {
    allowStarts()
    added = links().filter((link) => !before.has(link))
    added.forEach(disable)
  }
  return [...new Set(added.map((link) => basename(link).replace(/^S\d\d|\.service$/, '')))]
}

/**
 * @param {string} policy
 * @returns {() => void} restores the machine's own policy
 */
function forbidStarts(policy) {
  if (spawnSync(policy, ['kubewire-any-service', 'start']).status === forbidden) return () => {}
  const saved = `${policy}.before-kubewire`
  const hadPolicy = lstatSync(policy, { throwIfNoEntry: false }) !== undefined
  if (hadPolicy) renameSync(policy, saved)
  writeFileSync(policy, policyText, { mode: 0o755 })
  return () => (hadPolicy ? renameSync(saved, policy) : rmSync(policy))
}

/**
 * The links by which systemd and SysV init start something at boot.
 *
 * @param {string} root
 */
function bootLinks(root) {
  const units = ['system', 'user'].flatMap((scope) => entries(join(root, 'etc/systemd', scope)))
  const runLevels = [...'S12345'].flatMap((level) => entries(join(root, `etc/rc${level}.d`)))
  return [
    ...units.filter((path) => /\.(?:wants|requires)$/.test(path)).flatMap(entries),
    ...runLevels.filter(isStartLink),
  ]
}

/** @param {string} link */
function disable(link) {
  // As `update-rc.d disable` does. An upgrade of the package would recreate a link that is missing.
  if (isStartLink(link)) renameSync(link, join(dirname(link), `K${basename(link).slice(1)}`))
  else rmSync(link)
}

/** @param {string} path */
function isStartLink(path) {
  return /\/rc.\.d\/S\d\d[^/]+$/.test(path)
}

/** @param {string} directory */
function entries(directory) {
  return existsSync(directory) ? readdirSync(directory).map((name) => join(directory, name)) : []
}
