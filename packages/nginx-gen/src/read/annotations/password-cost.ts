// Estimates how expensive a password hash is to verify; basic-auth.ts drops entries that are too expensive. nginx
// verifies a password inside a worker, which serves no other request in the meantime.
// Source: crypt(5) of libxcrypt, and nginx's ngx_crypt.c.

/** The highest cost that bcrypt supports. */
const maxBcryptCost = 31

/** Reports whether verifying `hash` takes longer than bcrypt with the cost `maxCost`. A `maxCost` of 31 allows all. */
export function isHashTooCostly(hash: string, maxCost: number): boolean {
  return maxCost < maxBcryptCost && equivalentBcryptCost(hash) > maxCost
}

/**
 * Returns the equivalent bcrypt cost of a hash, or the highest cost for an unknown scheme. Cost N means 2^N bcrypt
 * rounds, and one such round takes about as long as 128 rounds of the SHA-based schemes. So `rounds=131072` equals 1024
 * bcrypt rounds, or cost 10.
 */
function equivalentBcryptCost(hash: string): number {
  const bcrypt = /^\$2[abxy]?\$(\d\d)\$/.exec(hash)?.[1]
  if (bcrypt !== undefined) return Number(bcrypt)
  // SHA-256 (`$5$`), SHA-512 (`$6$`) or SHA-1 with an explicit number of rounds.
  const rounds = /^\$(?:[56]\$rounds=|sha1\$)(\d+)\$/.exec(hash)?.[1]
  if (rounds !== undefined) return Math.log2(Number(rounds) / 128)
  // yescrypt (`$y$`, `$gy$`) counts as 9 up to its default parameters, `j9T`. Other parameters count as unknown.
  if (/^\$g?y\$j[7-9][5T]\$/.test(hash)) return 9
  // The cheap schemes count as 0: DES, `{SHA}`-style and empty hashes, apr1, MD5 (`$1$`), NT (`$3$`), and SHA-2 with
  // its default rounds. A leading `_` marks extended DES, whose rounds are variable, so it counts as unknown.
  return /^(?:[^$_]|$|\$(?:apr1|1|3)\$|\$[56]\$(?!rounds=))/.test(hash) ? 0 : maxBcryptCost
}
