// Plans the steps that start or reload nginx without losing requests or the data in its shared memory. The ingress
// controller carries them out.
//
// nginx keeps backends, certificates and routes in Lua shared dictionaries, which the controller updates ("pushes" to)
// over a socket. nginx can outlive a controller process, and accepts pushes only from its *owner*, the process that
// took it over last. A reload preserves a dictionary unless its size changes, in which case it is recreated empty.

/**
 * One step. The less obvious ones are:
 *
 * - `remove-sockets`: delete the Unix sockets of an nginx that has exited, so that a new one can bind them;
 * - `check-owner`: fail if this process is no longer the owner;
 * - `make-room`: wait for the old workers that must exit, because the new ones would exceed the memory limit;
 * - `push-data`: push this process's backends and certificates, because those in the running nginx are unknown;
 * - `write-files`: write the files that nginx.conf needs, including one from which nginx loads the routes;
 * - `seed`: write the backends and certificates to a file, from which nginx fills the recreated dictionaries;
 * - `take-over`: make this process the owner.
 */
export type HandoverStep =
  | 'remove-sockets'
  | 'check-owner'
  | 'make-room'
  | 'push-data'
  | 'write-files'
  | 'seed'
  | 'start'
  | 'reload'
  | 'await-old-workers'
  | 'take-over'

/**
 * Returns the steps that load the nginx.conf `text`, in order. `start` and `reload` finish when a worker of the new
 * configuration answers.
 *
 * @param running - the nginx.conf of the running nginx, and whether another controller process started it; `undefined`
 * if nginx is not running
 */
export function planHandoverSteps(
  text: string,
  running: { readonly text: string; readonly isForeign: boolean } | undefined,
): readonly HandoverStep[] {
  if (running === undefined) return ['remove-sockets', 'write-files', 'start', 'take-over']
  const resizesDictionaries = sharedDictLinesOf(running.text) !== sharedDictLinesOf(text)
  // Only the owner may stop workers, and another controller may take over during the wait for them.
  const steps: HandoverStep[] = running.isForeign
    ? ['push-data', 'make-room', 'write-files']
    : ['check-owner', 'make-room', 'check-owner', 'write-files']
  if (resizesDictionaries) steps.push('seed')
  steps.push('reload')
  // Wait until the old workers stop accepting connections. Data that is pushed to one of them would end up in the old
  // dictionaries, or be handled by Lua code from a different version of the controller.
  if (resizesDictionaries || running.isForeign) steps.push('await-old-workers', 'take-over')
  return steps
}

/** Returns the `lua_shared_dict NAME SIZE` lines of an nginx.conf as one string, for comparison. */
function sharedDictLinesOf(text: string): string | undefined {
  return text.match(/^ *lua_shared_dict .*/gm)?.join()
}
