import { compareInt64, equalInt64, INT64_ZERO } from '../../protocol/int64.ts';
import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import { firstBytes } from '../../storage/disk/new-file.ts';
import type { DataTreeOptions } from '../../storage/tree/data-tree.ts';
import { isBackupError } from '../backup-error.ts';
import { logsBetween } from '../store/catalog.ts';
import {
  type BackupFile,
  type BackupManifest,
  type BackupPiece,
  newestRestorable,
} from '../store/manifest.ts';
import type { BackupStore } from '../store/store.ts';
import { type BackupReader, readBackup } from './backup-reader.ts';
import { loadChain, type StatePorts } from './load-state.ts';

export type Verification = {
  /** Its pieces are those that have been loaded; without problems, these are all. */
  readonly manifest: BackupManifest;
  readonly files: readonly BackupFile[];
  readonly problems: readonly string[];
};

/**
 * Compares each file with its checksum, and then restores the backup in memory: from each snapshot,
 * through every txn, to the next snapshot.
 *
 * @throws BackupError if the manifest or the store cannot be read
 */
export function verifyBackup(
  store: BackupStore,
  tree: DataTreeOptions,
  ports: StatePorts,
): Promise<Verification> {
  return readBackup(
    store,
    (reader) => new Verifier(reader, tree, ports).run(),
    ({ problems }) => problems.length > 0,
  );
}

class Verifier {
  readonly #reader: BackupReader;
  readonly #tree: DataTreeOptions;
  readonly #ports: StatePorts;
  readonly #problems: string[] = [];
  /** Whether the files that were read are intact, by key. */
  readonly #checked: Map<string, boolean> = new Map();
  readonly #loaded: BackupPiece[] = [];

  constructor(reader: BackupReader, tree: DataTreeOptions, ports: StatePorts) {
    this.#reader = reader;
    this.#tree = tree;
    this.#ports = ports;
  }

  async run(): Promise<Verification> {
    const { catalog } = this.#reader;
    const { manifest } = catalog;
    catalog.skipsLostPages = true;
    const files = await catalog.files();
    if (newestRestorable(manifest) === null || files.length === 0) {
      this.#problems.push('the backup is empty: no run has completed; run okapi backup');
    }
    // The oldest files come first, because retention may remove them meanwhile.
    for (const piece of manifest.pieces) await this.#checkPiece(piece, files);
    for (const file of files) await this.#isIntact(file);
    this.#problems.unshift(...catalog.lostPages.values());
    const pieces = this.#problems.length === 0 ? manifest.pieces : this.#loaded;
    return { manifest: { ...manifest, pieces }, files, problems: this.#problems };
  }

  async #checkPiece(piece: BackupPiece, files: readonly BackupFile[]): Promise<void> {
    if (compareInt64(piece.fromZxid, piece.toZxid) > 0) return;
    const first = await this.#reader.catalog.basesOf(piece.fromZxid).next();
    if (first.done === true) {
      this.#problems.push(
        `the backup has no snapshot for zxid ${zxidToString(piece.fromZxid)}; restore a later state`,
      );
    }
    const later = files.filter(
      ({ kind, lastZxid }) =>
        kind === 'snapshot' &&
        compareInt64(lastZxid, piece.fromZxid) > 0 &&
        compareInt64(lastZxid, piece.toZxid) <= 0,
    );
    let base = first.done !== true && (await this.#isIntact(first.value)) ? first.value : undefined;
    for (const next of later) {
      if (!(await this.#isIntact(next))) continue;
      if (base !== undefined) await this.#checkRange(piece, base, next.lastZxid, files);
      base = next;
    }
    if (base !== undefined) await this.#checkRange(piece, base, piece.toZxid, files);
  }

  /** Loads a base, and its logs up to `end` or to the first damaged one. */
  async #checkRange(
    piece: BackupPiece,
    base: BackupFile | null,
    end: Zxid,
    files: readonly BackupFile[],
  ): Promise<void> {
    if (this.#reader.catalog.hasLost(base?.firstZxid ?? INT64_ZERO, end)) return;
    const fromZxid = base?.lastZxid ?? INT64_ZERO;
    const chain = base === null ? [] : [base];
    let isWhole = true;
    for (const log of logsBetween(files, base?.firstZxid ?? INT64_ZERO, end)) {
      isWhole &&= await this.#isIntact(log);
      if (isWhole) chain.push(log);
    }
    const logged = chain.at(-1)?.lastZxid ?? INT64_ZERO;
    // A snapshot can be named after the start of an epoch, which is no txn.
    const isShorter = (!isWhole || end.lo === 0) && compareInt64(logged, end) < 0;
    const zxid = isShorter ? logged : end;
    if (compareInt64(zxid, fromZxid) < 0) return;
    try {
      this.#ports.memory?.collectGarbage('always');
      await loadChain(this.#reader, chain, { zxid, tree: this.#tree }, this.#ports);
    } catch (error) {
      const isBetweenEpochs = isBackupError(error, 'NOT_IN_BACKUP') && zxid.lo === 0;
      if (!isBetweenEpochs) return this.#note(error);
    }
    const previous = this.#loaded.at(-1);
    const isJoined = previous !== undefined && equalInt64(previous.toZxid, fromZxid);
    if (isJoined) this.#loaded.pop();
    this.#loaded.push({
      ...piece,
      fromZxid: isJoined ? previous.fromZxid : fromZxid,
      toZxid: zxid,
      asOfMs: null,
    });
  }

  async #isIntact(file: BackupFile | null): Promise<boolean> {
    if (file === null) return true;
    const known = this.#checked.get(file.key);
    if (known !== undefined) return known;
    const { progress } = this.#ports;
    progress.begin(`checking ${file.name}`, file.bytes);
    let bytes = 0;
    try {
      for await (const chunk of firstBytes(
        this.#reader.open(file, { isChecked: true }),
        file.bytes,
      )) {
        bytes += chunk.length;
        progress.advance(bytes);
      }
    } catch (error) {
      this.#note(error);
    } finally {
      progress.end();
    }
    this.#checked.set(file.key, bytes === file.bytes);
    return bytes === file.bytes;
  }

  #note(error: unknown): void {
    if (!isBackupError(error, 'DAMAGED') && !isBackupError(error, 'NOT_IN_BACKUP')) throw error;
    this.#problems.push(error.message);
  }
}
