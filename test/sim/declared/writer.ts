import { CreateMode } from '../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { type ClientObserver, SimClient } from '../ensemble/sim-client.ts';
import type { World } from '../ensemble/world.ts';
import type { SimPeerNetwork } from '../peer-network.ts';

export type WriterParts = {
  readonly world: World;
  readonly network: SimPeerNetwork;
  readonly observer: ClientObserver;
  readonly address: string;
  /** Beginning of the paths of the records. */
  readonly prefix: string;
  readonly servers: () => readonly string[];
};

/** For a client of a server that the checkers do not model. */
export const UNOBSERVED: ClientObserver = {
  onSession() {},
  onConfirmed() {},
  onExpired() {},
  onNoAnswer() {},
  onSent() {},
  onAnswer() {},
  onLost() {},
  onEvent() {},
  onWatchesSet() {},
};

const WRITE_MS = 200;

/** A client that creates numbered records, one at a time, and measures the pauses between them. */
export class Writer {
  readonly client: SimClient;
  /** Paths of the acknowledged records. */
  readonly records: string[] = [];
  readonly #parts: WriterParts;
  #sentCount = 0;
  #acknowledgedAtMs = 0;

  constructor(parts: WriterParts) {
    this.#parts = parts;
    const options = {
      name: parts.address,
      sessionTimeoutMs: 10_000,
      restartsXids: false,
      get servers() {
        return parts.servers();
      },
    };
    this.client = new SimClient(options, parts.world, parts.network, parts.observer);
  }

  /** Time since the last acknowledgement, in ms. */
  get pauseMs(): number {
    return this.#parts.world.nowMs - this.#acknowledgedAtMs;
  }

  start(): void {
    this.client.start();
    this.#write();
  }

  #write(): void {
    const { client } = this;
    const { world, prefix } = this.#parts;
    if (client.isOver) return;
    world.in(WRITE_MS, () => this.#write());
    if (!client.isConnected || client.sentCount > 0) return;
    const path = `${prefix}${this.#sentCount++}`;
    client.send({ kind: 'create', path, data: '', mode: CreateMode.PERSISTENT }, ({ err }) => {
      if (err !== ErrorCode.OK) return;
      this.records.push(path);
      this.#acknowledgedAtMs = world.nowMs;
    });
  }
}
