import type { Requester } from './request.ts';

/** Receives some of the replies to clients, to estimate the traffic of each client and path. */
export interface ReplySampler {
  add(reply: SampledReply): void;
}

export type SampledReply = {
  readonly connection: Requester;
  /** An OpCode. */
  readonly type: number;
  /** The path of the request, if it has one; of a multi, those of some of its operations. */
  readonly paths: readonly string[];
  /** Of the request and the reply. */
  readonly bytes: number;
  /** Number of replies for which this one stands. */
  readonly weight: number;
  /** Monotonic. */
  readonly nowMs: number;
};
