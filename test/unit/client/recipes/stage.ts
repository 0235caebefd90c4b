/** Clients and a whole server in this process. Virtual time passes whenever all of them wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ClientOptions } from '../../../../client/client-options.ts';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import type { Connection, ConnectionEvents } from '../../../../client/ports.ts';
import type { Config } from '../../../../config/config-type.ts';
import { SimClock } from '../../../sim/clock.ts';
import { InProcessServer } from '../../../sim/in-process-server.ts';
import type { SimConnection } from '../../../sim/network.ts';
import { Random } from '../../../support/random.ts';

/** A test that needs more virtual time waits for something that does not happen. */
const LIMIT_MS = 3_600_000;

/** Registers a test that runs on a new stage. */
export function stageTest(
  title: string,
  body: (stage: Stage) => Promise<void>,
  config: Partial<Config> = {},
): void {
  test(title, async () => {
    const stage = new Stage(await InProcessServer.start({ config }));
    await stage.run(body(stage));
  });
}

export class Stage {
  server: InProcessServer;
  /** Length of all requests, replies and events so far. */
  trafficBytes = 0;
  readonly #clock = new SimClock();
  readonly #random = new Random(1);
  readonly #links = new Map<SimConnection, ConnectionEvents>();

  constructor(server: InProcessServer) {
    this.server = server;
  }

  get nowMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Returns a client that is connecting. */
  client(options: Partial<ClientOptions> = {}, chroot: string = ''): OkapiClient {
    const client = new OkapiClient(
      { servers: `127.0.0.1:2181${chroot}`, ...options },
      {
        clock: {
          monotonicMs: () => this.nowMs,
          setTimer: (ms, fire) => this.#clock.setTimer(Math.max(1, Math.ceil(ms)), fire),
          defer: (run) => void this.#clock.setTimer(0, run),
        },
        dialer: { dial: (_endpoint, events) => this.#dial(events) },
        random: () => this.#random.fraction(),
      },
    );
    client.start();
    return client;
  }

  pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(ms, resolve));
  }

  /** Replaces the server by one without data. */
  async loseData(): Promise<void> {
    const clock = new SimClock({ wallMs: this.server.clock.wallMs() + 1000 });
    this.server = await InProcessServer.start({ config: this.server.config, clock });
    const links = [...this.#links.values()];
    this.#links.clear();
    for (const events of links) events.onClosed('the server was replaced');
  }

  async run(work: Promise<void>): Promise<void> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    work.then(settle, settle);
    const endMs = this.nowMs + LIMIT_MS;
    for (await nextTurn(); !isSettled; await nextTurn()) {
      if (this.#clock.fireTimers() || this.#deliver() || this.server.turn()) continue;
      assert.ok(this.nowMs < endMs, 'the test waits for ever');
      const clocks = [this.#clock, this.server.clock];
      const waits = clocks.map(
        (it) => (it.nextTimerMs ?? Number.POSITIVE_INFINITY) - it.monotonicMs(),
      );
      for (const clock of clocks) clock.pass(Math.min(LIMIT_MS, ...waits));
    }
    await work;
  }

  #dial(events: ConnectionEvents): Connection {
    const link = this.server.connect();
    this.#links.set(link, events);
    const opening = this.#clock.setTimer(0, () => events.onOpen());
    return {
      send: (bytes) => {
        this.trafficBytes += bytes.length;
        link.send(bytes);
      },
      close: () => {
        opening.cancel();
        this.#links.delete(link);
        link.finish();
      },
    };
  }

  /** Returns whether a client has got an event. */
  #deliver(): boolean {
    for (const [link, events] of this.#links) {
      const bytes = link.take();
      this.trafficBytes += bytes.length;
      if (bytes.length > 0) events.onData(bytes);
      else if (link.ended === undefined) continue;
      else if (this.#links.delete(link)) events.onClosed('closed by the server');
      return true;
    }
    return false;
  }
}
