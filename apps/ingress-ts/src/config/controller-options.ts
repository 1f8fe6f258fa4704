// Derives the controller's startup settings from the command-line flags and from this machine (CPUs, limits, addresses,
// nginx modules): the options and paths for nginx-gen, which generates nginx.conf, the request metrics, and nginx's
// temporary directory.

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import type { StreamingMetrics } from '@kubewire/daemon-kit/internal'
import { addressesWithCarrier, readTextOrEmpty } from '@kubewire/daemon-kit/internal'
import { parseIp } from '@kubewire/kube-model'
import { type ConfigPaths, type ControllerOptions, createKeyMatcher } from '@kubewire/nginx-gen'
import {
  defaultConfigPaths,
  defaultControllerOptions,
  defaultSecurityLevel,
  type IngressFlags,
  ingressFlags,
  maxmindEditions,
  securityLevelIn,
  toControllerOptions,
} from '@kubewire/nginx-gen/internal'
import { parseNameservers } from '../cluster/resolvers.ts'
import type { ControllerLabels } from '../metrics/metrics.ts'
import { createRequestMetrics, type RequestMetrics } from '../metrics/request-metrics.ts'
import { cpusFromAffinityMask, cpusFromCgroupQuota } from '../nginx/granted-cpus.ts'
import { detectInstalledModules } from '../nginx/installed-modules.ts'
import type { NginxFiles } from '../nginx/nginx-files.ts'
import { linkStandardOutput } from '../nginx/standard-output.ts'

/**
 * Returns the options that nginx-gen generates the configuration with.
 *
 * @param hasIngressClasses - false if RBAC forbids listing IngressClass objects
 * @param zone - the topology zone of the controller's node
 */
export function buildControllerOptions(
  flags: IngressFlags,
  hasIngressClasses: boolean,
  zone: string | undefined,
  detected: Pick<NonNullable<ControllerOptions['host']>, 'sessionsDirectory' | 'rejectsWeakSignatures'> = {},
): ControllerOptions {
  return {
    ...defaultControllerOptions,
    ...toControllerOptions(flags),
    hasIngressClasses,
    zone,
    // Store settings such as timeouts and CORS in nginx's shared memory, where Lua reads them, instead of in
    // nginx.conf. They can then change without a reload.
    routeData: true,
    keyMatches: createKeyMatcher({ X509Certificate, createPrivateKey }),
    // The cgroup's CPU quota, rounded up and capped at the CPUs that this process may run on; `undefined` without a
    // quota. `os.availableParallelism()` is avoided, because it rounds the quota down.
    cpus: cpusFromCgroupQuota(
      readCpuQuota(),
      cpusFromAffinityMask(readTextOrEmpty('/proc/self/status')) ?? cpus().length,
    ),
    host: {
      // The addresses and the webhook port are used to keep Ingresses from sending requests to the controller itself.
      addresses: addressesWithCarrier().flatMap((address) => parseIp(address)?.text ?? []),
      webhookPort: Number(/:(\d+)$/.exec(flags['validating-webhook'])?.[1]) || undefined,
      // The controller acts as nginx's DNS server for user-supplied host names, such as that of an `auth-url`.
      hasResolver: true,
      securityLevel:
        securityLevelIn(readTextOrEmpty(process.env['OPENSSL_CONF'] ?? '/etc/ssl/openssl.cnf')) ?? defaultSecurityLevel,
      ...detected,
    },
    openFiles: parseOpenFilesLimit(readTextOrEmpty('/proc/self/limits')),
    modules: detectInstalledModules(flags['nginx-modules-directory'], maxmindEditions(flags)),
    // Use the longest listen backlog that the kernel allows, but no less than nginx's default of 511.
    backlog: Math.max(Number(readTextOrEmpty('/proc/sys/net/core/somaxconn')), 511),
    ipv6: existsSync('/proc/net/if_inet6'),
  }
}

/** Returns the hard limit on open files from the text of `/proc/PID/limits`. */
function parseOpenFilesLimit(limits: string): number | undefined {
  const [, hard] = /^Max open files +\d+ +(\d+)/m.exec(limits) ?? []
  return hard === undefined ? undefined : Number(hard)
}

/** Returns the cgroup's CPU quota and period in the format of cgroup v2's `cpu.max`, also under cgroup v1. */
function readCpuQuota(): string {
  const [quota, period] = ['quota', 'period'].map((name) =>
    readTextOrEmpty(`/sys/fs/cgroup/cpu/cpu.cfs_${name}_us`).trim(),
  )
  return readTextOrEmpty('/sys/fs/cgroup/cpu.max') || `${quota} ${period}`
}

/**
 * Returns the paths and other host-specific values that appear in nginx.conf. Also creates the symlink `logs/stdout` in
 * the run directory, through which nginx can log to the controller's standard output.
 */
export function prepareConfigPaths(flags: IngressFlags, files: NginxFiles, luaDir: string): Partial<ConfigPaths> {
  const stdout = linkStandardOutput(files.runDir)
  const hasLogVolume = readTextOrEmpty('/proc/self/mountinfo').includes(' /var/log/nginx ')
  return {
    luaDir,
    modulesDir: flags['nginx-modules-directory'],
    pidFile: files.pidFile,
    controlSocket: files.controlSocket,
    tempDir: files.tempDir,
    streamDir: files.streamDir,
    stdout,
    // COMPAT: in the ingress-nginx image, the files in /var/log/nginx are links to stdout and stderr. A volume mounted
    // there hides the links, so nginx writes real files that a sidecar can read. To match that, keep the default log
    // paths if such a volume is mounted, and log to stdout and stderr otherwise.
    ...(hasLogVolume ? {} : { accessLog: stdout, errorLog: 'stderr' }),
    resolvers: parseNameservers(readTextOrEmpty('/etc/resolv.conf')),
    // nginx can switch to another user only if it is started as root.
    user: process.getuid?.() === 0 ? flags['nginx-user'] : undefined,
    maxMetricsBatch: flags['enable-metrics'] ? flags['monitor-max-batch-size'] : 0,
  }
}

/** Registers the request metrics as the flags specify. Returns `undefined` without `--enable-metrics`. */
export function registerRequestMetrics(
  flags: IngressFlags,
  metrics: StreamingMetrics,
  labels: ControllerLabels,
): RequestMetrics | undefined {
  if (!flags['enable-metrics']) return undefined
  return createRequestMetrics(metrics, {
    labels,
    perHost: flags['metrics-per-host'],
    perUndefinedHost: flags['metrics-per-undefined-host'],
    reportsStatusClasses: flags['report-status-classes'],
    excludedMetrics: flags['exclude-socket-metrics'],
    timeBuckets: flags['time-buckets'].map(Number),
    lengthBuckets: flags['length-buckets'].map(Number),
    sizeBuckets: flags['size-buckets'].map(Number),
  })
}

/**
 * Returns the preferred directory for buffered bodies and cached authentication responses, or `undefined` to use
 * `temp/` in `--run-directory`. `isTakeover` is true if a previous controller process left its nginx running.
 */
export function chooseTempDirectory(flags: IngressFlags, isTakeover: boolean): string | undefined {
  const runDir = flags['run-directory']
  // If the running nginx has its cache in the run directory, stay there: nginx rejects a reload that moves a cache.
  const hasCacheInRunDir = (): boolean =>
    readTextOrEmpty(join(runDir, 'nginx.conf')).includes(join(runDir, 'temp/auth-cache'))
  if (isTakeover && hasCacheInRunDir()) return undefined
  if (flags['temp-directory']) return flags['temp-directory']
  // Use /tmp/nginx only with the default run directory. A custom run directory contains its own temporary files.
  return runDir === ingressFlags['run-directory'].default ? defaultConfigPaths.tempDir : undefined
}
