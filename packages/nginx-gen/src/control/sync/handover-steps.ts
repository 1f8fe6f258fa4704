// Plans the steps that start or reload nginx without losing requests or the data in its shared memory. ingress-ts
// carries them out.

/**
 * One step. The less obvious ones are:
 *
 * - `check-owner`: verify that no other controller process has taken nginx over;
 * - `push-data`: send this controller's dynamic data, except the routes, to the shared dictionaries of the running
 *   nginx;
 * - `seed`: write the data to a file, from which nginx fills the shared dictionaries that the reload recreates;
 * - `take-over`: make this process the controller of nginx.
 */
export type HandoverStep =
  | 'remove-sockets'
  | 'check-owner'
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
export function handoverSteps(
  text: string,
  running: { readonly text: string; readonly isForeign: boolean } | undefined,
): readonly HandoverStep[] {
  if (running === undefined) return ['remove-sockets', 'write-files', 'start', 'take-over']
  const resizesDictionaries = dictionariesOf(running.text) !== dictionariesOf(text)
  const steps: HandoverStep[] = [running.isForeign ? 'push-data' : 'check-owner', 'write-files']
  if (resizesDictionaries) steps.push('seed')
  steps.push('reload')
  // Wait until the old workers stop accepting connections. Data that is pushed to one of them would end up in the old
  // dictionaries, or be handled by the Lua code of another release.
  if (resizesDictionaries || running.isForeign) steps.push('await-old-workers', 'take-over')
  return steps
}

function dictionariesOf(text: string): string | undefined {
  return text.match(/^ *lua_shared_dict .*/gm)?.join()
}
