// What a password hash costs. nginx checks it inside a worker, which serves nobody else meanwhile.
// Source: crypt(5) of libxcrypt, and nginx's ngx_crypt.c.

/** No bcrypt cost is higher, so this limit admits every hash. */
const unlimited = 31

/** Whether checking a hash takes longer than bcrypt at this cost. */
export function isTooCostly(hash: string, most: number): boolean {
  return most < unlimited && costOf(hash) > most
}

/** As a bcrypt cost. One round of that takes as long as about 128 of the hashes that count rounds. */
function costOf(hash: string): number {
  const bcrypt = /^\$2[abxy]?\$(\d\d)\$/.exec(hash)?.[1]
  if (bcrypt !== undefined) return Number(bcrypt)
  const rounds = /^\$(?:[56]\$rounds=|sha1\$)(\d+)\$/.exec(hash)?.[1]
  if (rounds !== undefined) return Math.log2(Number(rounds) / 128)
  // yescrypt up to its default cost, and the hashes whose work is fixed.
  if (/^\$g?y\$j[7-9][5T]\$/.test(hash)) return 9
  return /^(?:[^$_]|$|\$(?:apr1|1|3)\$|\$[56]\$(?!rounds=))/.test(hash) ? 0 : unlimited
}
