/** A failure that prevents startup. `serve` logs its message and exits with status 1. */
export class StartError extends Error {
  override readonly name = 'StartError'
}
