import { close, open, read } from 'node:fs';
import { promisify } from 'node:util';

/** Several times the size of `memory.stat`. */
const BUFFER_BYTES = 16 << 10;

const openFile = promisify(open);
const readAt = promisify(read);

type OpenFile = { readonly fd: number; buffer: Buffer };

/**
 * Polls files of cgroups, whose text the kernel generates in one piece, anew for each
 * read at offset 0. They stay open, so that a reading takes one task of the thread pool, not five.
 */
export class KernelFiles {
  /** The open files that are not being read. */
  readonly #files = new Map<string, OpenFile>();

  /** Resolves with the present text. Rejects with the error of the system. */
  async read(path: string): Promise<string> {
    const kept = this.#files.get(path);
    this.#files.delete(path);
    const file = kept ?? { fd: await openFile(path, 'r'), buffer: Buffer.alloc(BUFFER_BYTES) };
    try {
      const text = await readWhole(file);
      if (!this.#files.has(path)) this.#files.set(path, file);
      return text;
    } finally {
      // The read has failed, or a concurrent one has left its descriptor.
      if (this.#files.get(path) !== file) close(file.fd, () => {});
    }
  }
}

async function readWhole(file: OpenFile): Promise<string> {
  for (;;) {
    const { fd, buffer } = file;
    const { bytesRead } = await readAt(fd, buffer, 0, buffer.length, 0);
    if (bytesRead < buffer.length) return buffer.toString('utf8', 0, bytesRead);
    file.buffer = Buffer.alloc(2 * buffer.length);
  }
}
