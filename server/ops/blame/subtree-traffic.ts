import type { PathTraffic } from '../../../health/activity/blame-report.ts';
import { fold, type PathLoad } from '../../../health/activity/subtrees.ts';
import type { Traffic } from './space-saving.ts';

/** The requests between two monotonic times. Their load is reads, writes and bytes. */
type Batch = { readonly firstMs: number; lastMs: number; readonly paths: PathLoad[] };

/** A batch is folded after this time or this number of requests, which takes about 2 ms. */
const BATCH_MS = 1000;
const BATCH_PATHS = 1024;
/** A report ends a batch of this age, so that the next report can begin exactly there. */
const MIN_BATCH_MS = 250;
/** Between this number and twice as many batches are kept apart. Older ones are folded together. */
const FINE_BATCHES = 10;
/** See `fold`. */
const KEPT_PARTS = 100;
const REPORTED_PARTS = 1000;

/** Remembers where in the tree the traffic went, in the detail that `heavySubtrees` needs. */
export class SubtreeTraffic {
  readonly #keptMs: number;
  #open: Batch | null = null;
  #fine: Batch[] = [];
  #coarse: Batch[] = [];

  constructor(keptMs: number) {
    this.#keptMs = keptMs;
  }

  add(path: string, { reads, writes, bytes }: Traffic, nowMs: number): void {
    if (this.#open?.paths.length === BATCH_PATHS) this.#close(0, nowMs);
    else this.#close(BATCH_MS, nowMs);
    this.#open ??= { firstMs: nowMs, lastMs: nowMs, paths: [] };
    this.#open.lastMs = nowMs;
    this.#open.paths.push({ path, load: [reads, writes, bytes] });
  }

  /** Returns the traffic from `sinceMs` on. A batch that began earlier counts pro rata. */
  since(sinceMs: number, nowMs: number): PathTraffic[] {
    this.#close(MIN_BATCH_MS, nowMs);
    const batches = [...this.#coarse, ...this.#fine, ...(this.#open === null ? [] : [this.#open])];
    const paths = batches.flatMap(({ firstMs, lastMs, paths }) => {
      if (firstMs >= sinceMs) return paths;
      if (lastMs <= sinceMs) return [];
      const part = (lastMs - sinceMs) / (lastMs - firstMs);
      return paths.map(({ path, load }) => ({ path, load: load.map((it) => it * part) }));
    });
    return fold(paths, REPORTED_PARTS).map(({ path, load }) => {
      const [reads = 0, writes = 0, bytes = 0] = load.map((it) => Math.round(it * 100) / 100);
      return { path, reads, writes, bytes };
    });
  }

  /** Folds the open batch, if it has that age. */
  #close(ageMs: number, nowMs: number): void {
    if (this.#open === null || nowMs - this.#open.firstMs < ageMs) return;
    const isKept = ({ lastMs }: Batch): boolean => nowMs - lastMs < this.#keptMs;
    this.#fine = [...this.#fine, folded([this.#open])].filter(isKept);
    this.#coarse = this.#coarse.filter(isKept);
    this.#open = null;
    if (this.#fine.length === 2 * FINE_BATCHES) {
      this.#coarse.push(folded(this.#fine.splice(0, FINE_BATCHES)));
    }
  }
}

function folded(batches: readonly Batch[]): Batch {
  const paths = fold(
    batches.flatMap((it) => it.paths),
    KEPT_PARTS,
  );
  return { firstMs: batches[0]!.firstMs, lastMs: batches.at(-1)!.lastMs, paths };
}
