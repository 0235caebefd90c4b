import type { OkapiClient } from '../../../client/index.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { toBigInt } from '../../support/s3-backup.ts';
import { dataOf, nodePath, scatteredNode } from '../at-size/tree.ts';

type Write = { readonly zxid: bigint; readonly doneMs: number };

type Pace = {
  readonly nodes: number;
  /** Writes per second. */
  readonly rate: number;
  /** Whether a write may fail because the connection is lost. Other failures end the benchmark. */
  readonly mayDisconnect?: boolean;
};

const TICK_MS = 5;

/** Changes znodes anywhere in the tree at a fixed rate, whether or not replies come. */
export class PacedWriter {
  /** The acknowledged writes, by ascending zxid. */
  readonly writes: Write[] = [];
  /** While it is set, the writes that are due are left out. */
  isPaused = false;
  readonly #timer: NodeJS.Timeout;

  constructor(client: OkapiClient, { nodes, rate, mayDisconnect }: Pace) {
    const startMs = performance.now();
    let count = 0;
    this.#timer = setInterval(() => {
      const sentMs = performance.now();
      for (; count < ((sentMs - startMs) * rate) / 1000; count += 1) {
        if (this.isPaused) continue;
        const node = scatteredNode(count, nodes);
        void client.setData(nodePath(node), dataOf(node, count)).then(
          ({ mzxid }) => {
            this.writes.push({ zxid: toBigInt(mzxid), doneMs: performance.now() });
          },
          (error: unknown) => {
            if (!mayDisconnect || !isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
          },
        );
      }
    }, TICK_MS);
  }

  /** Returns the age of the oldest acknowledged write after a zxid. */
  lagMs(zxid: bigint): number {
    const missing = this.writes[this.writes.findLastIndex((it) => it.zxid <= zxid) + 1];
    return missing === undefined ? 0 : performance.now() - missing.doneMs;
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}
