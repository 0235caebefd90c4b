import type { Requester } from './request.ts';
/** Receives some of the replies to clients, to estimate the traffic of each client and path. */
export interface ReplySampler {
  /**
   * Called with a reply of the sample. Returns the number of replies after which the next one is
   * passed, 1 for every reply.
   *
   * @param type an OpCode
   * @param path null if the operation has none
   */
  add(
    connection: Requester,
    type: number,
    path: string | null,
    requestBytes: number,
    nowMs: number,
  ): number;
}
