// Builds the command that `kubewire up` suggests for installing missing programs.

/**
 * Returns the command that installs Debian packages. With nginx, it also installs the modules and disables the nginx
 * service, which Debian starts on installation and the demo does not need.
 */
export function aptInstallCommand(packages: readonly string[]): string {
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
