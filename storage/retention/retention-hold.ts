import assert from 'node:assert';
import type { Int64 } from 'jute-ts';
import { compareInt64, INT64_ZERO, int64FromHex, int64ToHex } from '../../protocol/int64.ts';
import { removeIfThere } from '../disk/disk-promises.ts';
import { readSmallFile } from '../disk/read-file.ts';
import { replaceFile } from '../disk/replace-file.ts';
import { METADATA } from '../metadata/metadata-names.ts';
import type { Disk, StoragePorts } from '../ports.ts';

/**
 * A reader of a data directory, usually a backup in another process, prevents files from being
 * purged by creating a small file beside the snapshots:
 *
 *     hold.<name> = {"zxid":"<hex>","ttlMs":<number>,"beat":<number>}
 *
 * While the hold is valid, the server removes nothing that is needed to load the history from
 * `zxid` on: the newest snapshot that is not above it, the newest log that is not above it, and
 * everything later. A hold is valid for `ttlMs` from the time at which the server first saw its
 * current content, by the server's own clock. A reader that needs more time renews it, which
 * changes the content. So a hold expires if its reader has died, no two clocks are compared, and a
 * restart of the server can only extend a hold.
 *
 * The server checks the holds before each file that it removes, but not atomically. So a reader
 * must first place its hold and then list the files. If one of them is gone (ENOENT), it must list
 * them again.
 */
const HOLD_PREFIX = METADATA.snapDir.hold;
/** Default and maximum time for which a hold is valid, in ms. */
export const DEFAULT_HOLD_MS: number = 10 * 60_000;
export const MAX_HOLD_MS: number = 24 * 3_600_000;
/** Maximum number of bytes to read; a hold is smaller. */
const MAX_TEXT_BYTES = 4096;

export type HoldOptions = {
  /** The `version-2` directory of the snapshots, even if the logs are elsewhere. */
  readonly snapDir: string;
  /** Unique name of this reader: letters, digits and dashes. */
  readonly name: string;
  /** The history after this zxid is needed, and the files that lead to it; 0 for everything. */
  readonly zxid: Int64;
  /** Default DEFAULT_HOLD_MS; limited to MAX_HOLD_MS. */
  readonly ttlMs?: number;
};

/** A hold that this process has placed; see above. */
export class RetentionHold {
  readonly #options: HoldOptions;
  readonly #disk: Disk;
  #beat = 0;

  private constructor(options: HoldOptions, disk: Disk) {
    this.#options = options;
    this.#disk = disk;
  }

  /** Places a hold. Resolves after it is on disk. */
  static async place(options: HoldOptions, disk: Disk): Promise<RetentionHold> {
    assert(/^[A-Za-z0-9-]+$/.test(options.name), 'the name of a hold must be valid in a file name');
    const hold = new RetentionHold(options, disk);
    await hold.#write();
    return hold;
  }

  /**
   * Renews the hold for another `ttlMs`. Should be called about three times in this period. One
   * call at a time.
   */
  async renew(): Promise<void> {
    this.#beat++;
    await this.#write();
  }

  /** Releases the hold. */
  async release(): Promise<void> {
    await removeIfThere(this.#disk, this.#path);
  }

  get #path(): string {
    return `${this.#options.snapDir}/${HOLD_PREFIX}${this.#options.name}`;
  }

  #write(): Promise<void> {
    const { zxid, ttlMs = DEFAULT_HOLD_MS } = this.#options;
    const text = JSON.stringify({ zxid: int64ToHex(zxid), ttlMs, beat: this.#beat });
    return replaceFile(this.#disk, this.#path, Buffer.from(text));
  }
}

type SeenHold = { readonly text: string; readonly sinceMs: number };

/** Server side: determines which holds are valid, and removes expired ones. */
export class RetentionHoldWatcher {
  readonly #snapDir: string;
  readonly #ports: StoragePorts;
  #seen: Map<string, SeenHold> = new Map();

  constructor(snapDir: string, ports: StoragePorts) {
    this.#snapDir = snapDir;
    this.#ports = ports;
  }

  /** Returns the lowest zxid that is held; null if there is no hold. Removes expired holds. */
  async lowest(): Promise<Int64 | null> {
    const { disk, clock, log } = this.#ports;
    const seen: Map<string, SeenHold> = new Map();
    let lowest: Int64 | null = null;
    for (const { name, kind } of (await disk.listDirectory(this.#snapDir)) ?? []) {
      if (kind !== 'file' || !name.startsWith(HOLD_PREFIX)) continue;
      const bytes = await readSmallFile(disk, `${this.#snapDir}/${name}`, MAX_TEXT_BYTES);
      if (bytes === null) continue;
      const text = bytes.toString();
      const nowMs = clock.monotonicMs();
      const before = this.#seen.get(name);
      const hold = before?.text === text ? before : { text, sinceMs: nowMs };
      const { zxid, ttlMs } = parseHold(text);
      if (nowMs - hold.sinceMs >= ttlMs) {
        log.warn(
          { file: name },
          'removing a hold on the data directory that was not renewed in time',
        );
        await removeIfThere(disk, `${this.#snapDir}/${name}`);
        continue;
      }
      seen.set(name, hold);
      if (lowest === null || compareInt64(zxid, lowest) < 0) lowest = zxid;
    }
    this.#seen = seen;
    return lowest;
  }
}

/** A hold that cannot be parsed protects all files, because its reader needs some of them. */
function parseHold(text: string): { readonly zxid: Int64; readonly ttlMs: number } {
  const match = /^\{"zxid":"([0-9a-f]{1,16})","ttlMs":(\d{1,15}),"beat":\d+\}$/.exec(text);
  const zxid = int64FromHex(match?.[1] ?? '');
  if (zxid === undefined) return { zxid: INT64_ZERO, ttlMs: DEFAULT_HOLD_MS };
  return { zxid, ttlMs: Math.min(Number(match?.[2]), MAX_HOLD_MS) };
}
