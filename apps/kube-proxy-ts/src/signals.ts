// Installs the early signal handlers. main.ts imports this file first, so that signals are handled while the other
// modules load.

import { guardSignals } from '@kubewire/daemon-kit/internal'

guardSignals()
