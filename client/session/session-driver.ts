import type { Timer } from '../../lib/clock.ts';
import { Fifo } from '../../lib/fifo.ts';
import type { ClientPorts, Connection } from '../ports.ts';
import { Session } from './session.ts';
import type {
  SessionInput,
  SessionOptions,
  SessionOutput,
  SessionRequest,
} from './session-events.ts';

/** Outputs of the session that are for the user of the client, not for the network. */
export type Delivery<R extends SessionRequest> = Exclude<
  SessionOutput<R>,
  { readonly kind: 'lookUp' | 'openSocket' | 'closeSocket' | 'send' }
>;

/**
 * Executes the outputs of a session: sends its bytes, calls it at its deadline, and passes
 * deliveries on one by one.
 *
 * Code that awaits replies sees deliveries in the order of the connection: an event that arrived
 * before a reply is delivered first, and an event that arrived after a reply is delivered after the
 * code that awaited this reply has run.
 */
export class SessionDriver<R extends SessionRequest> {
  readonly session: Session<R>;
  readonly #ports: ClientPorts;
  readonly #deliver: (delivery: Delivery<R>) => void;
  #connection: Connection | null = null;
  #timer: Timer | null = null;
  /** Time at which `#timer` fires, in ms. */
  #timerMs: number = Number.POSITIVE_INFINITY;
  readonly #deliveries = new Fifo<Delivery<R>>();
  #isDelivering = false;

  /** @param deliver may call `step` again, and must not throw */
  constructor(
    options: SessionOptions,
    ports: ClientPorts,
    deliver: (delivery: Delivery<R>) => void,
  ) {
    this.session = new Session({ ...options, looksUp: ports.lookUp !== undefined }, ports.random);
    this.#ports = ports;
    this.#deliver = deliver;
  }

  step(input: SessionInput<R>): void {
    for (const output of this.session.step(this.#ports.clock.monotonicMs(), input)) {
      switch (output.kind) {
        case 'lookUp':
          void this.#lookUp(output.host);
          break;
        case 'openSocket':
          this.#connection = this.#dial(output.endpoint);
          break;
        case 'closeSocket':
          this.#connection?.close();
          this.#connection = null;
          break;
        case 'send':
          this.#connection?.send(output.bytes);
          break;
        default:
          this.#deliveries.push(output);
          break;
      }
    }
    this.#setTimer();
    if (!this.#isDelivering) this.#deliverAll();
  }

  async #lookUp(host: string): Promise<void> {
    this.step({ kind: 'resolved', host, addresses: await this.#ports.lookUp!(host) });
  }

  #dial(endpoint: Parameters<ClientPorts['dialer']['dial']>[0]): Connection {
    return this.#ports.dialer.dial(endpoint, {
      onOpen: () => this.step({ kind: 'socketOpened' }),
      onData: (chunk) => this.step({ kind: 'received', chunk }),
      onRejected: (reason) => this.step({ kind: 'rejected', reason }),
      onClosed: (reason) => {
        this.#connection = null;
        this.step({ kind: 'socketClosed', reason });
      },
    });
  }

  /**
   * The deadline moves with every request. A timer that fires early costs less than a new timer for
   * each request.
   */
  #setTimer(): void {
    const deadlineMs = this.session.deadline;
    if (deadlineMs === undefined || deadlineMs === Number.POSITIVE_INFINITY) {
      this.#timer?.cancel();
      this.#timer = null;
      this.#timerMs = Number.POSITIVE_INFINITY;
    } else if (deadlineMs < this.#timerMs) {
      this.#timer?.cancel();
      this.#timerMs = deadlineMs;
      const delayMs = Math.max(0, deadlineMs - this.#ports.clock.monotonicMs());
      this.#timer = this.#ports.clock.setTimer(delayMs, () => {
        this.#timer = null;
        this.#timerMs = Number.POSITIVE_INFINITY;
        this.step({ kind: 'timeout' });
      });
    }
  }

  #deliverAll(): void {
    this.#isDelivering = true;
    let wasReply = false;
    for (let next = this.#deliveries.first; next !== undefined; next = this.#deliveries.first) {
      const isReply = settlesPromises(next);
      if (wasReply && !isReply) {
        this.#ports.clock.defer(() => this.#deliverAll());
        return;
      }
      wasReply = isReply;
      this.#deliveries.shift();
      this.#deliver(next);
    }
    this.#isDelivering = false;
  }
}

/** Whether code that awaits something runs because of this delivery. */
function settlesPromises({ kind }: Delivery<SessionRequest>): boolean {
  return kind === 'answered' || kind === 'failed' || kind === 'aborted' || kind === 'expiring';
}
