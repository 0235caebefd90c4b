/** Mistakes to inject into agents, to test whether the simulation finds them. */
export const SABOTAGES = [
  'renew on the version seen last',
  'count from the answer',
  'open without a permit',
  'free the record before silence',
  'break a grant',
  'close a connection after 500 ms',
  'leave the common node to an agent without a router id',
  'open a gate without a permit',
  'count a beat from the answer',
  'leave an address behind the gate',
  'revoke a term in the version seen last',
  'end a term as soon as a later one is seen',
  'give agents of 0.5.0 the short lease time',
] as const;

export type Sabotage = (typeof SABOTAGES)[number];
