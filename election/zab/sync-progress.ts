import { type Zxid, zxidToString } from '../../protocol/zxid.ts';
import type { Progress } from '../../storage/ports.ts';

/**
 * How far a learner is with its synchronization: what it has received, and what it has read from
 * its disk or written to it. Only work that is complete counts, so that a disk that hangs makes no
 * progress.
 */
export class SyncProgress implements Progress {
  #hasNews = false;
  #receivedBytes = 0;
  /** Value of `#receivedBytes` at the last call of `takeNews`. */
  #reportedBytes = 0;
  #lastLogged: Zxid | null = null;
  /** The last operation on the disk; null if there was none. */
  #operation: { readonly what: string; readonly totalBytes: number | null } | null = null;
  /** Bytes of each operation. On a full disk it is repeated, which is progress only beyond them. */
  readonly #doneBytes = new Map<string, number>();

  /** For logs, as in `received 250 MB; writing snapshot.100000a3b, 40 %`. */
  get text(): string {
    const received = `received ${megabytes(this.#receivedBytes)}`;
    if (this.#lastLogged !== null) return `${received}; logged ${zxidToString(this.#lastLogged)}`;
    if (this.#operation === null) return received;
    const { what, totalBytes } = this.#operation;
    const doneBytes = this.#doneBytes.get(what) ?? 0;
    const done = totalBytes
      ? `${Math.min(100, Math.floor((100 * doneBytes) / totalBytes))} %`
      : megabytes(doneBytes);
    return `${received}; ${what}, ${done}`;
  }

  /** Returns whether there was progress since the last call. */
  takeNews(): boolean {
    const hasNews = this.#hasNews || this.#receivedBytes > this.#reportedBytes;
    this.#reportedBytes = this.#receivedBytes;
    this.#hasNews = false;
    return hasNews;
  }

  /** @param byteCount negative to take back bytes that turn out to be no part of the history */
  onReceived(byteCount: number): void {
    this.#receivedBytes += byteCount;
  }

  /** Records that the log is on disk up to `zxid`. */
  onLogged(zxid: Zxid): void {
    this.#lastLogged = zxid;
    this.#hasNews = true;
  }

  /** Records a write of the snapshot's copy, which runs beside the other operations. */
  onCopied(): void {
    this.#hasNews = true;
  }

  begin(what: string, totalBytes: number | null): void {
    this.#operation = { what, totalBytes };
  }

  advance(doneBytes: number): void {
    const what = this.#operation?.what ?? '';
    if (doneBytes <= (this.#doneBytes.get(what) ?? 0)) return;
    this.#doneBytes.set(what, doneBytes);
    this.#hasNews = true;
  }

  end(): void {
    // The text keeps the last operation.
  }
}

function megabytes(bytes: number): string {
  return `${Math.floor(bytes / 1e6)} MB`;
}
