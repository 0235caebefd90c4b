import { BackupError } from '../../../../backup/backup-error.ts';
import { BackupReader, readBackup } from '../../../../backup/read/backup-reader.ts';
import { loadState } from '../../../../backup/read/load-state.ts';
import { verifyBackup } from '../../../../backup/read/verify-backup.ts';
import {
  type BackupPiece,
  EMPTY_MANIFEST,
  MANIFEST_NAME,
} from '../../../../backup/store/manifest.ts';
import type { BackupStore } from '../../../../backup/store/store.ts';
import { compareInt64 } from '../../../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../../../protocol/zxid.ts';
import type { Random } from '../../../support/random.ts';
import { Violation } from '../../checkers/violation.ts';
import type { Content, Destination } from '../destination.ts';
import type { Site } from '../site.ts';
import {
  committedPartOf,
  differenceFrom,
  isCommitted,
  leadsTo,
  nameOf,
  type Point,
} from './sim-history.ts';

/**
 * Restores copies of the backup, and compares them with the model.
 *
 * - RestoresAreRight: what the backup calls restorable is, and has the model's znodes and sessions.
 *   A damaged copy gives the same or an error, and no error if `--verify` passes it.
 * - OnlyCommitted: a lost write is restorable only at the end of a piece from a directory
 *   (docs/guarantees.md#operations).
 * - NothingIsLost: the newest committed state never goes back, and earlier ones stay as long as
 *   retention promises.
 * - VerifyPasses: no interruption or second writer leaves a backup that `--verify` rejects.
 */
export class BackupAudit {
  newest: Point | null = null;
  /** Whether a rehearsal was told to take the backup. Its data is not judged. */
  isLent = false;
  readonly #site: Site;
  readonly #destination: Destination;
  readonly #random: Random;
  /** Committed states, with a time at which each was the present one, if that is known. */
  readonly #seen = new Map<Zxid, number>();
  #pieces: readonly BackupPiece[] = [];
  #summary = '';
  #queue: Promise<void> = Promise.resolve();

  constructor(site: Site, destination: Destination) {
    this.#site = site;
    this.#destination = destination;
    this.#random = site.world.random.fork();
  }

  /** The txns that the backup called restorable at the last check. */
  get restorable(): readonly Point[] {
    return this.#pieces.flatMap((piece) => {
      const points: Point[] = [];
      for (
        let it: Point | null = this.#find(piece.toZxid);
        it && has(piece, it.zxid);
        it = it.before
      ) {
        points.push(it);
      }
      return points;
    });
  }

  /** Takes no virtual time. Returns the newest state. */
  async check(depth: 'sample' | 'thorough' = 'sample'): Promise<Point | null> {
    this.#queue = this.#queue.then(() => this.#check(depth === 'thorough'));
    await this.#queue;
    return this.newest;
  }

  async #check(isThorough: boolean): Promise<void> {
    const { content } = this.#destination;
    const store = this.#destination.storeWith(content);
    const exists = (await store.readRecord(MANIFEST_NAME)) !== null;
    const manifest = exists ? (await BackupReader.open(store)).catalog.manifest : EMPTY_MANIFEST;
    if (this.isLent && manifest.owners.at(-1)?.names[0] === 'rehearsal') return;
    this.#pieces = manifest.pieces;
    const summary = JSON.stringify([
      [...content.keys()],
      this.#pieces.map((it) => [it.fromZxid, it.toZxid]),
    ]);
    if (summary === this.#summary && !isThorough) return;
    this.#summary = summary;
    const end = this.#pieces.at(-1)?.toZxid;
    this.#checkKept(end);
    if (end === undefined) return;
    await this.#mustRestore(store, end);
    if (!isThorough && !this.#random.chance(10)) return;
    const zxids = [
      ...this.#pieces.map(({ fromZxid }) => fromZxid),
      ...this.restorable.map(({ zxid }) => zxid),
    ];
    const sample = [zxids[0]!, this.#random.pick(zxids), this.#random.pick(zxids)];
    for (const zxid of sample) await this.#mustRestore(store, zxid);
    await this.#checkLostWrites(store);
    // The first run has yet to store a txn.
    if (this.newest?.before === null) return;
    const problem = await this.#verify(store);
    if (problem !== null) throw new Violation('VerifyPasses', problem);
    if (isThorough) await this.#checkDamaged(content, [end, ...sample]);
  }

  #checkKept(end: Zxid | undefined): void {
    const { histories, profile, world } = this.#site;
    const newest = end === undefined ? null : this.#find(end);
    const before = this.newest && committedPartOf(this.newest);
    const age = ({ history }: Point): number => histories.generations.indexOf(history);
    if (before !== null && !(newest && (leadsTo(before, newest) || age(newest) > age(before)))) {
      throw new Violation(
        'NothingIsLost',
        `the backup went from ${nameOf(before)} to ${nameOf(newest)}`,
      );
    }
    if (newest === null) return;
    if (before !== null && age(newest) > age(before)) world.count('new generation');
    this.newest = newest;
    if (isCommitted(newest))
      this.#seen.set(end!, newest === histories.current.tip ? world.nowMs : -Infinity);
    else if (profile.source === 'directory') world.count('uncommitted tail');
    else throw new Violation('OnlyCommitted', `the backup has ${nameOf(newest)}`);
    const { snapshotCount, keepMs } = profile.retention;
    for (const [zxid, atMs] of this.#seen) {
      const isPromised = keepMs === null ? snapshotCount === null : atMs > world.nowMs - keepMs;
      if (!isPromised || this.#pieces.some((piece) => has(piece, zxid))) continue;
      throw new Violation('NothingIsLost', `${zxidToString(zxid)} is no longer restorable`);
    }
  }

  async #checkLostWrites(store: BackupStore): Promise<void> {
    for (const piece of this.#pieces) {
      const end = this.#find(piece.toZxid);
      for (const point of end.history.points) {
        if (!has(piece, point.zxid) || leadsTo(point, end)) continue;
        if ((await this.#restore(store, point.zxid)) !== null) continue;
        throw new Violation('OnlyCommitted', `the lost write ${nameOf(point)} is restored`);
      }
    }
  }

  async #checkDamaged(content: Content, zxids: readonly Zxid[]): Promise<void> {
    const random = this.#random;
    const key = random.pick(
      [...content.keys()].filter((it) => /\/(log|snapshot|index)\./.test(it)),
    );
    const bytes = Buffer.from(content.get(key)!);
    const at = random.below(bytes.length);
    bytes[at] = (bytes[at] ?? 0) ^ (1 << random.below(8));
    const damaged = new Map(content).set(key, random.pick([bytes, bytes.subarray(0, at)]));
    if (random.chance(40)) damaged.delete(key);
    const store = this.#destination.storeWith(damaged);
    const passes = (await this.#verify(store)) === null;
    this.#site.world.tell('audit', `damages ${key} in a copy`);
    if (!passes) this.#site.world.count('damage found');
    for (const zxid of zxids)
      await (passes ? this.#mustRestore(store, zxid) : this.#restore(store, zxid));
  }

  #verify(store: BackupStore): Promise<string | null> {
    const { tree, ports } = this.#site;
    return verifyBackup(store, tree, ports).then(({ problems }) => problems[0] ?? null, refusalOf);
  }

  async #mustRestore(store: BackupStore, zxid: Zxid): Promise<void> {
    const refusal = await this.#restore(store, zxid);
    if (refusal !== null) throw new Violation('RestoresAreRight', refusal);
  }

  /** Returns the message of a refusal; null if the right state was loaded. */
  async #restore(store: BackupStore, zxid: Zxid): Promise<string | null> {
    const { tree, ports, world } = this.#site;
    const state = await readBackup(store, (it) => loadState(it, { zxid, tree }, ports)).catch(
      refusalOf,
    );
    if (typeof state === 'string') return state;
    world.count('state compared');
    const difference = differenceFrom(this.#find(zxid), state.database);
    if (difference === null) return null;
    throw new Violation('RestoresAreRight', `at ${zxidToString(zxid)}, ${difference}`);
  }

  #find(zxid: Zxid): Point {
    const point = this.#site.histories.find(zxid);
    if (point !== null) return point;
    throw new Violation('RestoresAreRight', `${zxidToString(zxid)} is of another history`);
  }
}

function has({ fromZxid, toZxid }: BackupPiece, zxid: Zxid): boolean {
  return compareInt64(fromZxid, zxid) <= 0 && compareInt64(zxid, toZxid) <= 0;
}

function refusalOf(error: unknown): string {
  if (error instanceof BackupError) return error.message;
  throw error;
}
