/** Mistakes to inject into agents, to test whether the simulation finds them. */
export const SABOTAGES = [
  'renew on the version seen last',
  'count from the answer',
  'open without a permit',
  'free the record before silence',
  'break a grant',
  'close a connection after 500 ms',
  'leave the common node to an agent without a router id',
] as const;

export type Sabotage = (typeof SABOTAGES)[number];
