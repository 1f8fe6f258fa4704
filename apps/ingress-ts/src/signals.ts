// Installs the default signal handlers. main.ts imports this file first, so that signals are handled while the other
// modules load.

import { installDefaultSignalHandlers } from '@kubewire/daemon-kit/internal'

installDefaultSignalHandlers()
