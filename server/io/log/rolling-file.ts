import { appendFileSync, writeSync } from 'node:fs';
import { type FileHandle, mkdir, open } from 'node:fs/promises';
import path from 'node:path';
import { nullIfMissing } from '../../../lib/error-code.ts';
import {
  accessOf,
  applyAccess,
  DIRECTORY_MODE,
  FILE_MODE,
  PRIVATE_MODE,
} from '../../../storage/io/file-access.ts';
import { renameFile } from '../../../storage/io/file-system.ts';
import type { LogSink, LogSinkDone } from './log-sink.ts';

export type RollingFileOptions = {
  readonly file: string;
  /** Size from which the file is renamed to `<file>.1`, and a new one is begun. */
  readonly maxBytes: number;
  /** Number of renamed files to keep, `<file>.1` being the newest. */
  readonly keptCount: number;
};

/**
 * A log file of limited size. Its directory is created if it is missing. A new file has the mode
 * and the group of the one before it.
 */
export class RollingFile implements LogSink {
  readonly #options: RollingFileOptions;
  #handle: FileHandle | null = null;
  #bytes = 0;

  constructor(options: RollingFileOptions) {
    this.#options = options;
  }

  /** Opens the file. @throws the system's errors */
  async open(): Promise<void> {
    const { file } = this.#options;
    await mkdir(path.dirname(file), { recursive: true, mode: DIRECTORY_MODE });
    const before = (await accessOf(file)) === null ? await accessOf(`${file}.1`) : null;
    this.#handle = await open(file, 'a', before === null ? FILE_MODE : PRIVATE_MODE);
    if (before !== null) await applyAccess(this.#handle.fd, before);
    this.#bytes = (await this.#handle.stat()).size;
  }

  /** Closes the file. The next write opens it again. */
  async close(): Promise<void> {
    const handle = this.#handle;
    this.#handle = null;
    this.#bytes = 0;
    await handle?.close();
  }

  write(bytes: Buffer, done: LogSinkDone): void {
    this.#append(bytes).then(
      (count) => done(null, count),
      (error: Error) => done(error, 0),
    );
  }

  writeNow(bytes: Buffer): void {
    try {
      if (this.#handle === null) appendFileSync(this.#options.file, bytes, { mode: PRIVATE_MODE });
      else writeSync(this.#handle.fd, bytes);
    } catch {
      // The disk is full.
    }
  }

  async #append(bytes: Buffer): Promise<number> {
    if (this.#bytes > 0 && this.#bytes + bytes.length > this.#options.maxBytes) await this.#roll();
    if (this.#handle === null) await this.open();
    const { bytesWritten } = await this.#handle!.write(bytes);
    this.#bytes += bytesWritten;
    return bytesWritten;
  }

  async #roll(): Promise<void> {
    const { file, keptCount } = this.#options;
    await this.close();
    for (let number = keptCount; number >= 1; number -= 1) {
      const older = number === 1 ? file : `${file}.${number - 1}`;
      await renameFile(older, `${file}.${number}`).catch(nullIfMissing);
    }
  }
}
