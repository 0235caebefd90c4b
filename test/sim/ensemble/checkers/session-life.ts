import type { Int64 } from 'jute-ts';
import { int64Key } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { Violation } from '../../checkers/violation.ts';
import type { SimClient } from '../sim-client.ts';
import type { Proposal } from './proposals.ts';

/** Factor for clocks that run too fast (docs/guarantees.md#failure-model). */
const CLOCK_TOLERANCE = 0.98;

type Life = {
  /**
   * Time of the last message from the client that the leader has received, directly or through a
   * follower.
   */
  heardAtMs: number;
  timeoutMs: number;
  /** Whether the client or an operator has closed the session. */
  isClosing: boolean;
};

/**
 * Checks that sessions, and their ephemeral nodes, end only when the client closes them or when the
 * leader has received nothing for the session timeout. A follower forwards the activity of its
 * clients with the next PING, or never if it crashes. Therefore only activity that has surely
 * reached the leader counts (docs/guarantees.md#sessions).
 */
export class SessionLife {
  readonly #lives = new Map<string, Life>();
  #isWell = false;
  expiredCount = 0;

  /** Starts the phase without faults, in which no session of a running client may expire. */
  allIsWell(): void {
    this.#isWell = true;
  }

  /** Records that the leader has received a message that the client sent at `sentAtMs`. */
  onHeard(sessionId: Int64, timeoutMs: number, sentAtMs: number): void {
    const key = int64Key(sessionId);
    const life = this.#lives.get(key);
    if (life === undefined) {
      this.#lives.set(key, { heardAtMs: sentAtMs, timeoutMs, isClosing: false });
    } else {
      life.heardAtMs = Math.max(life.heardAtMs, sentAtMs);
      life.timeoutMs = timeoutMs;
    }
  }

  /** Records that the client or an operator is closing a session. */
  onClosing(sessionId: Int64): void {
    const key = int64Key(sessionId);
    const life = this.#lives.get(key) ?? { heardAtMs: 0, timeoutMs: 0 };
    this.#lives.set(key, { ...life, isClosing: true });
  }

  onExpired(client: SimClient, sessionId: Int64): void {
    const isClosing = this.#lives.get(int64Key(sessionId))?.isClosing === true;
    if (!this.#isWell || isClosing) return;
    throw new Violation(
      'SessionsLive',
      `${client.name} has lost ${int64Key(sessionId)}, and nothing was wrong`,
    );
  }

  /**
   * Fails in the phase without faults, because a server must then accept or reject each connecting
   * client, with or without a session.
   */
  onNoAnswer({ name, server }: SimClient): void {
    if (!this.#isWell) return;
    throw new Violation('ClientsAreAnswered', `${server} leaves ${name} without an answer`);
  }

  onCommitted({ txn, proposedAtMs }: Proposal): void {
    if (txn.type !== OpCode.closeSession) return;
    const key = int64Key(txn.header.clientId);
    const life = this.#lives.get(key);
    if (life === undefined || life.isClosing) return;
    this.expiredCount += 1;
    const silentMs = proposedAtMs - life.heardAtMs;
    if (silentMs >= life.timeoutMs * CLOCK_TOLERANCE) return;
    throw new Violation(
      'SessionsEndInTime',
      `session ${key} has expired ${silentMs} ms after it was heard, and has ${life.timeoutMs}`,
    );
  }
}
