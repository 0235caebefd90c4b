import { open } from 'node:fs/promises';
import { readAt } from '../../../../lib/io/scratch-file.ts';
import type { ScratchFile } from '../../../../lib/spool.ts';
import type { Context } from '../../../command/context.ts';
import { CommandError } from '../../../command/exit.ts';
import { lineText } from '../../../output/value-text.ts';

/** Bytes that can be read several times. */
export type RepeatableInput = {
  read(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  close(): Promise<void>;
};

const CHUNK_BYTES = 256 << 10;
/** A shorter stream needs no temporary file, which a read-only container could not create. */
const MAX_HELD_BYTES = 16 << 20;

/** Opens a file, a pipe, or standard input for `-`. */
export async function openInput(file: string, context: Context): Promise<RepeatableInput> {
  if (file === '-') {
    // A shell, which has a working directory, decides whether a command can have standard input.
    const isInShell = context.workingDirectory !== undefined;
    return await store(isInShell ? [await context.readInput()] : process.stdin, context);
  }
  const handle = await open(file);
  const stat = await handle.stat();
  if (stat.isFile())
    return inputOf({
      read: (at, length) => readAt(handle, at, length),
      close: () => handle.close(),
    });
  if (!stat.isDirectory()) return await store(handle.createReadStream(), context);
  await handle.close();
  throw new CommandError(`${lineText(file)}: this is a directory; name a file`);
}

/** Reads a stream to its end, into memory or into a private file without a name. */
async function store(
  stream: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  context: Context,
): Promise<RepeatableInput> {
  const held: Uint8Array[] = [];
  let bytes = 0;
  let handle: ScratchFile | null = null;
  try {
    for await (const chunk of stream) {
      held.push(chunk);
      bytes += chunk.length;
      if (bytes <= MAX_HELD_BYTES) continue;
      handle ??= await context.openScratch();
      await handle.append(Buffer.concat(held.splice(0)));
    }
  } catch (error) {
    await handle?.close();
    throw error;
  }
  return handle === null ? { read: () => held, close: async () => {} } : inputOf(handle);
}

function inputOf(handle: Omit<ScratchFile, 'append'>): RepeatableInput {
  async function* read(): AsyncGenerator<Uint8Array> {
    for (let position = 0; ; ) {
      const chunk = await handle.read(position, CHUNK_BYTES);
      if (chunk.length === 0) return;
      position += chunk.length;
      yield chunk;
    }
  }
  return { read, close: () => handle.close() };
}
