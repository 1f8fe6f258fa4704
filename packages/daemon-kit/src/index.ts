// Infrastructure shared by the three daemons. Start with `connectCluster` and `createSyncLoop`.

// Clusters

export { type ConnectClusterOptions, connectCluster } from './cluster.ts'

// The sync loop and its state machine

export { createSyncLoop, type SyncLoop, type SyncLoopOptions } from './sync-loop.ts'
export {
  initialSyncState,
  type SyncCommand,
  type SyncEvent,
  type SyncLimits,
  type SyncState,
  syncStep,
} from './sync-machine.ts'

// Flags

export {
  type FlagDefinition,
  type FlagOptions,
  type FlagTable,
  type FlagValues,
  type ParsedFlags,
  parseFlags,
} from './go-flags.ts'
export { printFlags } from './print-flags.ts'

// Logs, metrics, endpoints

export { createLog, type Log, type LogFields, type LogLevel, type LogOptions, type LogValue } from './log.ts'
export { createMetrics, type Metrics } from './metrics.ts'
export {
  type EndpointHandler,
  type EndpointOptions,
  type EndpointReply,
  type EndpointRequest,
  type Endpoints,
  serveEndpoints,
} from './http-endpoints.ts'

// Shutdown, clocks, random numbers

export { createShutdown, type Shutdown, type ShutdownOptions } from './shutdown.ts'
export { type Clock, type FakeClock, fakeClock, systemClock } from './clock.ts'
export { seededRandom, systemRandom } from './random.ts'

// Child processes, files

export { CommandError, type CommandOptions, type CommandResult, runCommand } from './run-command.ts'
export {
  type FileState,
  type WatchDirectoryOptions,
  type WatchFileOptions,
  watchDirectory,
  watchFile,
} from './watch-file.ts'
export { writeAtomic } from './write-atomic.ts'

// Problem codes

export { kitProblemCodes } from './problem-codes.ts'

// Deprecated

export { type ManifestClusterOptions, manifestCluster } from './manifest-source.ts'
