import { escapeUnprintable } from '../../lib/client-text.ts';
import { Spool, type SpoolOptions } from '../../lib/spool.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import type { Stat } from '../../protocol/generated/data.ts';
import { ApiError } from '../api/api-error.ts';
import { countersOf } from '../tree/counters.ts';
import type { WriteSession } from '../tree/tree-port.ts';
import { readAll } from '../tree/tree-walk.ts';
import { SHORT_MULTI_BYTES } from '../write/multis.ts';
import type { NodeChange } from '../write/node-change.ts';
import { NodeWriter, unlessGone, type WriterOptions } from '../write/node-writer.ts';
import type { CopySource } from './copy-source.ts';
import type { SourceNode } from './export-reader.ts';

/** A znode as a move has copied it. */
type Original = readonly [path: string, version: number, state: string, childCount: number];

/** The source of a move. No znode of it is deleted that has changed since it was read. */
export class Originals {
  readonly #source: CopySource;
  readonly #openFile: SpoolOptions<Original>['openFile'];
  /** Those of the last pass, children first. */
  #spool: Spool<Original>;
  /** Deletes of znodes with children. The server deletes a container whose children are gone. */
  readonly #ofParents = new WeakSet<NodeChange>();
  deletedCount = 0;

  constructor(source: CopySource, openFile: SpoolOptions<unknown>['openFile']) {
    this.#source = source;
    this.#openFile = openFile;
    this.#spool = new Spool({ openFile });
  }

  get count(): number {
    return this.#spool.count;
  }

  /** Yields the znodes of the source, and notes them. */
  async *read(): AsyncGenerator<SourceNode> {
    await this.close();
    this.#spool = new Spool({ openFile: this.#openFile });
    const open: Original[] = [];
    yield* this.#source.read(async (path, stat) => {
      while (open.length > 0 && !isBelow(path, open.at(-1)![0])) await this.#spool.add(open.pop()!);
      open.push([path, stat.version, stateOf(stat), stat.numChildren]);
    });
    while (open.length > 0) await this.#spool.add(open.pop()!);
  }

  /**
   * Yields the deletes. Their versions miss a new ACL, a number that was taken, and a znode that
   * was created again, so each Stat is compared first.
   *
   * @throws ApiError CONFLICT; before the first delete if the change has happened by then
   */
  async *deletions(): AsyncGenerator<NodeChange> {
    await this.#source.request.tree.sync();
    for await (const batch of this.#spool.batches()) await this.#compare(batch, { isWhole: true });
    for await (const batch of this.#spool.batches()) {
      if (batch.length < this.count) await this.#compare(batch, { isWhole: false });
      for (const [path, version, , childCount] of batch) {
        const change = { kind: 'delete', path, version } as const;
        if (childCount > 0) this.#ofParents.add(change);
        yield change;
      }
    }
  }

  /** Deletes them in multis of their own. */
  async delete(session: WriteSession, { maxBytes, onStep }: WriterOptions): Promise<void> {
    const writer = new NodeWriter(this.#source.request.tree, session, {
      maxBytes: Math.min(maxBytes ?? Infinity, SHORT_MULTI_BYTES),
      onConflict: async (change, code) =>
        this.#ofParents.has(change) ? unlessGone(change, code) : undefined,
      onStep: (tally) => {
        this.deletedCount = tally.znodes;
        onStep?.(tally);
      },
    });
    for await (const change of this.deletions()) await writer.add(change);
    await writer.end();
  }

  close(): Promise<void> {
    return this.#spool.close();
  }

  /** @param isWhole false if some have been deleted */
  async #compare(batch: readonly Original[], { isWhole }: { isWhole: boolean }): Promise<void> {
    const entries = await readAll(
      this.#source.request,
      batch.map(([path]) => path),
      'stat',
    );
    for (const [at, [path, , state, childCount]] of batch.entries()) {
      const now = entries[at]!;
      if (now === 'missing' && !isWhole && childCount > 0) continue;
      const isSame = typeof now === 'object' && stateOf(now.stat) === state;
      if (isSame && (!isWhole || now.stat.numChildren === childCount)) continue;
      const problem = `cannot move ${escapeUnprintable(path)}: it has changed meanwhile`;
      throw new ApiError('CONFLICT', problem, 'stop the clients that write it', { path });
    }
  }
}

function stateOf(stat: Stat): string {
  return `${stat.mzxid.hi},${stat.mzxid.lo},${stat.aversion},${countersOf(stat).sequence}`;
}
