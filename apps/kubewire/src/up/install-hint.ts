// What to type when the demo lacks a program.

/** The command that installs Debian packages. Debian starts a new nginx and enables it at boot; the demo needs neither. */
export function installHint(packages: readonly string[]): string {
  const names = new Set(packages.flatMap((name) => (name === 'nginx' ? [name, ...nginxModules] : [name])))
  const install = `apt-get update && apt-get install -y --no-install-recommends ${[...names].join(' ')}`
  return names.has('nginx') ? `${install} && systemctl disable --now nginx` : install
}

const nginxModules = [
  'libnginx-mod-http-lua',
  'libnginx-mod-stream',
  'libnginx-mod-http-headers-more-filter',
  'lua-cjson',
]
