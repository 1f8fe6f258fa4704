// Infrastructure shared by the three daemons. Start with `connectCluster` and `createSyncLoop`.

// Clusters

export { type ConnectClusterOptions, connectCluster } from './cluster.ts'

// The sync loop and its state machine

export { createSyncLoop, type SyncLoop, type SyncLoopOptions } from './sync-loop.ts'
export type { SyncLimits } from './sync-machine.ts'

// Flags

export {
  type FlagDefinition,
  type FlagOptions,
  type FlagTable,
  type FlagValues,
  type ParsedFlags,
  parseFlags,
} from '@kubewire/kube-model/internal'
export { printFlags } from './print-flags.ts'

// Logs, metrics, endpoints

export { createLog, type Log, type LogFields } from './log.ts'
export { createMetrics, type Metrics } from './metrics.ts'
export {
  type EndpointHandler,
  type EndpointReply,
  type EndpointRequest,
  type Endpoints,
  serveEndpoints,
} from './http-endpoints.ts'

// Shutdown, clocks, random numbers

export { createShutdown, type Shutdown } from './shutdown.ts'
export { type Clock, type FakeClock, fakeClock, systemClock } from './clock.ts'
export { systemRandom } from './random.ts'

// Child processes, files

export { CommandError, type CommandOptions, type CommandResult, runCommand } from './run-command.ts'
export { type FileState, watchFile } from './watch-file.ts'
export { writeAtomic } from './write-atomic.ts'
