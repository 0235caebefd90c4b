import { MAX_CONSOLE_FILE, OVER_CONSOLE_FILE } from '../../lib/text/console-file.ts';
import { ApiError } from '../api/api-error.ts';
import { Pace } from '../tree/pace.ts';
import type { TreeRequest } from '../tree/tree-walk.ts';
import { type CheckedExport, checkExport } from './export-check.ts';
import { ExportError, readLines } from './export-lines.ts';
import { readExport } from './export-reader.ts';

/** Bytes of the file that are held together, and parsed in a step. */
const CHUNK_BYTES = 32 << 10;

/** The file of `POST import`, in memory. Its methods throw ApiError. */
export class ImportFile {
  readonly #chunks: Buffer[] = [];
  #length = 0;

  add(bytes: Buffer): this {
    if (this.#length + bytes.length > MAX_CONSOLE_FILE.bytes) throw fileTooLarge();
    for (let at = 0; at < bytes.length;) {
      const offset = this.#length % CHUNK_BYTES;
      if (offset === 0) this.#chunks.push(Buffer.alloc(CHUNK_BYTES));
      const count = bytes.copy(this.#chunks.at(-1)!, offset, at);
      at += count;
      this.#length += count;
    }
    return this;
  }

  get length(): number {
    return this.#length;
  }

  async check({ clock, signal }: TreeRequest): Promise<CheckedExport> {
    const pace = new Pace(clock);
    try {
      return await checkExport(
        // A server with a raised `jute.maxbuffer` exports longer lines than a command imports.
        () => readExport(readLines(this.#read(pace), 'file', MAX_CONSOLE_FILE.bytes), 'file'),
        (count) => {
          signal.throwIfAborted();
          if (count > MAX_CONSOLE_FILE.znodes) throw fileTooLarge();
        },
      );
    } catch (error) {
      if (!(error instanceof ExportError)) throw error;
      throw new ApiError('BAD_REQUEST', `cannot import ${error.reason}`, error.remedy);
    }
  }

  async *#read(pace: Pace): AsyncGenerator<Uint8Array> {
    for (const [index, chunk] of this.#chunks.entries()) {
      await pace.step();
      yield chunk.subarray(0, this.#length - index * CHUNK_BYTES);
    }
  }
}

export function fileTooLarge(): ApiError {
  const problem = `cannot import the file in the console: ${OVER_CONSOLE_FILE}`;
  return new ApiError('TOO_LARGE', problem, 'use okapi import');
}
