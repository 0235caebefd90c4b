/** Kinds of requests that `request-load.ts` sends, in this order. */
export const LOADS = ['get', 'set', 'create and delete', 'multi of 10', 'watch and event'] as const;
export type Load = (typeof LOADS)[number];

/** Number of requests (or pairs of them) of one kind that all clients send at once. */
export const REQUESTS_PER_ROUND: number = 16 * 16;
export const COUNTED_ROUNDS = 16;
