// Conditions that are true for an ordinary first packet, but that cannot be derived from a dump of the rules. If a
// match depends on such a condition, the simulator follows both branches, unless the caller lists the condition in
// `Machine.presumes`.

/** The name of a condition that the simulator can be told to assume, through `Machine.presumes`. */
export type Presumption = 'new-client' | 'ephemeral-port' | 'reverse-path' | 'no-socket' | 'no-ipsec' | 'unicast'

/** The description of each condition, worded to follow "assuming". */
export const presumptions: ReadonlyMap<Presumption, string> = new Map([
  ['new-client', 'the client is new and no rate limit is reached'],
  ['ephemeral-port', 'the source port is between 32768 and 60999'],
  ['reverse-path', 'the source passes the reverse path check'],
  ['no-socket', 'no transparent socket is bound to the destination'],
  ['no-ipsec', 'IPsec is not used'],
  ['unicast', 'the addresses are routable and not broadcast addresses'],
])
