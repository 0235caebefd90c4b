/**
 * Fencing tokens are zxids, which start again if the ensemble loses its data. Servers refuse a
 * session that has seen more than they have, but a client with `reopenSession` then opens another.
 */
import { int64ToNumber, type NodeStat, type OkapiClient } from '../../index.ts';
import { tokenOf } from './line.ts';

/** The ensemble has lost transactions, so a new token can be lower than earlier ones. */
export class TokenResetError extends Error {
  override readonly name: string = 'TokenResetError';
}

const FLOORS = new WeakMap<OkapiClient, TokenFloor>();

/**
 * Returns the token of a znode of the client's present session.
 *
 * @throws TokenResetError unless it exceeds the zxids that the client's earlier sessions have seen
 *   since its first token
 */
export function risingTokenOf(client: OkapiClient, path: string, stat: NodeStat): number {
  const floor = FLOORS.get(client) ?? new TokenFloor(client);
  FLOORS.set(client, floor);
  const [token, seen] = [tokenOf(stat), floor.update()];
  if (token > seen) return token;
  throw new TokenResetError(
    `acquire ${path}: the fencing token would be ${token}, but this client has seen ${seen}, so the ensemble has lost data or is another one; stop all holders, reset the tokens that your resources have stored, and connect a new client`,
  );
}

class TokenFloor {
  readonly #client: OkapiClient;
  #session: AbortSignal | null = null;
  #highest = 0;
  #floor = 0;

  constructor(client: OkapiClient) {
    this.#client = client;
    // A session loses its connection before it ends, and still has its last zxid then.
    client.onState(() => void this.update());
  }

  /** Returns the highest zxid of the earlier sessions. */
  update(): number {
    const { sessionSignal, lastZxidSeen } = this.#client;
    if (sessionSignal !== this.#session) this.#floor = this.#highest;
    this.#session = sessionSignal;
    this.#highest = Math.max(this.#highest, int64ToNumber(lastZxidSeen));
    return this.#floor;
  }
}
