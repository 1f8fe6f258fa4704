// Estimates how expensive a password hash is to verify; basic-auth.ts drops entries that are too expensive. nginx
// verifies a password inside a worker, which serves no other request in the meantime.
// Source: crypt(5) of libxcrypt, and nginx's ngx_crypt.c.

/** The highest bcrypt cost. As a limit, it allows every hash. */
const unlimited = 31

/** Reports whether verifying `hash` takes longer than bcrypt with the cost `maxCost`. */
export function isTooCostly(hash: string, maxCost: number): boolean {
  return maxCost < unlimited && costOf(hash) > maxCost
}

/**
 * Returns the equivalent bcrypt cost of a hash, or `unlimited` for an unknown scheme. Cost N means 2^N bcrypt rounds,
 * and one such round takes about as long as 128 rounds of the SHA-based schemes. So `rounds=131072` equals 1024 bcrypt
 * rounds, or cost 10.
 */
function costOf(hash: string): number {
  const bcrypt = /^\$2[abxy]?\$(\d\d)\$/.exec(hash)?.[1]
  if (bcrypt !== undefined) return Number(bcrypt)
  const rounds = /^\$(?:[56]\$rounds=|sha1\$)(\d+)\$/.exec(hash)?.[1]
  if (rounds !== undefined) return Math.log2(Number(rounds) / 128)
  // yescrypt up to its default cost counts as 9.
  if (/^\$g?y\$j[7-9][5T]\$/.test(hash)) return 9
  // The cheap schemes count as 0: DES and `{SHA}`-style hashes, apr1, MD5, NT, and SHA-2 with its default rounds.
  return /^(?:[^$_]|$|\$(?:apr1|1|3)\$|\$[56]\$(?!rounds=))/.test(hash) ? 0 : unlimited
}
