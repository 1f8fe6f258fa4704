/** A name such as `svc/shop/api:80` is malformed or ambiguous, or names an object that is not in the input. */
export class ConnectionEndError extends Error {
  override readonly name = 'PlaceError'
}
