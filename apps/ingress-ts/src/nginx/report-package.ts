// Reports the version of nginx's Debian package at startup. Debian patches nginx without changing the version that
// `nginx -v` prints, so only the package revision shows which fixes are installed.

import { type Log, type Metrics, runCommand } from '@kubewire/daemon-kit'

/**
 * Logs nginx's `version` (such as `1.26.3`) and the version of its Debian package (such as `1.26.3-3`), and exports
 * both as a metric. The package version is reported as `unknown` unless it starts with `version` and a dash. Does
 * nothing if `version` is `undefined`.
 */
export async function reportNginxPackage(
  version: string | undefined,
  metrics: Metrics,
  log: Pick<Log, 'info'>,
  queryPackageVersion: () => Promise<string> = queryDpkg,
): Promise<void> {
  if (version === undefined) return
  const installedVersion = await queryPackageVersion()
  // `--nginx-binary` may point to an nginx other than the packaged one.
  const revision = installedVersion.startsWith(`${version}-`) ? installedVersion : 'unknown'
  log.info('nginx', { version, package: revision })
  registerPackageInfo(metrics).set({ version, package: revision }, 1)
}

/** Registers `kubewire_nginx_package_info`. */
export function registerPackageInfo(metrics: Metrics): ReturnType<Metrics['gauge']> {
  return metrics.gauge({
    name: 'kubewire_nginx_package_info',
    help: 'A constant 1, labeled with the version of nginx and of its Debian package.',
    labelNames: ['version', 'package'],
  })
}

/** Returns the version of the installed package, or an empty string on failure. dpkg-query prints `NAME\tVERSION`. */
function queryDpkg(): Promise<string> {
  return runCommand('dpkg-query', ['--show', 'nginx']).then(
    ({ stdout }) => stdout.trim().split('\t')[1] ?? '',
    () => '',
  )
}
