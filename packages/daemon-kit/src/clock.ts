// Re-exports the informer's injectable clocks, so that a daemon and its watches can share one clock.

export type { Clock } from '@kubewire/informer'
export { systemClock, wallClockMs } from '@kubewire/informer/internal'
export { type FakeClock, fakeClock } from '@kubewire/informer/testing'
