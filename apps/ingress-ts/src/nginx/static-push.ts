// A no-op replacement for the control socket client, used with `--dynamic=false`. nginx then runs without Lua, and
// everything is in nginx.conf, so there is no data to push.

import type { NginxControlClient } from './data-push.ts'

/** Creates the no-op client. Its health check only tests that `masterPid` returns a PID. */
export function createNoOpControlClient(masterPid: () => number | undefined): NginxControlClient {
  return {
    takeOver: async () => {},
    isOwner: async () => true,
    pushAll: async () => {},
    pushChange: async () => {},
    drainKeepAlive: async () => {},
    findInvalidRegexes: async () => new Map(),
    fetchConfigGeneration: async () => 0,
    whyNotServing: async () => (masterPid() === undefined ? 'nginx is not running' : undefined),
    fetchStubStatus: async () => '',
  }
}
