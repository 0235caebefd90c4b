import { open } from 'node:fs/promises';
import { readAt } from '../../../../lib/io/scratch-file.ts';
import type { ScratchFile } from '../../../../lib/spool.ts';
import { validatePath } from '../../../../protocol/path.ts';
import { checkExport, deniedText } from '../../../../subtree/transfer/export-check.ts';
import { readLines } from '../../../../subtree/transfer/export-lines.ts';
import { readExport } from '../../../../subtree/transfer/export-reader.ts';
import { type Declaration, defineCommand } from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../../command/exit.ts';
import { partialExit } from '../../../command/question.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { isReserved } from '../../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { ClientTree } from '../../../connect/client-tree.ts';
import { lineText } from '../../../output/value-text.ts';
import { COPY_OPTIONS, CopyCommand, copyRules } from '../copy-command.ts';

const CHUNK_BYTES = 256 << 10;
/** A shorter stream needs no temporary file, which a read-only container could not create. */
const MAX_HELD_BYTES = 16 << 20;

/** Memory in which about 100,000 small znodes are kept, so that their file is parsed only once. */
const HELD_BYTES = 64 << 20;

const TEXT = {
  name: 'import',
  description:
    'Creates znodes from an okapi export file, with their data, ACLs, counters and any missing ' +
    'parents. It writes nothing if the file is corrupt or an existing znode differs. It skips ' +
    'ephemeral znodes, and deletes nothing. An interrupted import can be run again.',
  operands: {
    file: { describe: 'the export file; default - (standard input)', required: false },
    path: {
      describe: 'destination of the exported znode; default: its original path',
      required: false,
      isZnode: true,
    },
  },
  options: { ...COPY_OPTIONS, ...CLIENT_OPTIONS },
  examples: [
    ['import app.jsonl', 'create the znodes at their original paths'],
    ['import app.jsonl /staging/app', 'create them at another path'],
    ['import app.jsonl --overwrite --dry-run', 'print what would be created or replaced'],
  ],
} as const satisfies Declaration;

export const importNodes = defineCommand(TEXT, async (args, context) => {
  const rules = copyRules(args);
  const file = args.file;
  if (file === null && context.canAsk()) {
    throw new InvocationError('the file is missing; name it, or pipe an export into this command');
  }
  const place = args.path === null ? null : resolvePath(args.path, context);
  const problem = validatePath(place ?? '/');
  if (problem !== null) throw new InvocationError(`${lineText(place!)} is not a path: ${problem}`);
  const name = file === null || file === '-' ? 'standard input' : lineText(file);
  const input = await openInput(file ?? '-', context);
  try {
    const read = () => readExport(readLines(input.read(), name), name);
    context.progress.begin('checking the file', null, 'znodes');
    const checked = await checkExport(read, (count) => context.progress.advance(count), HELD_BYTES);
    const { path: from, deniedCount } = checked;
    const to = place ?? from;
    const target = await context.openTarget(args);
    if (isReserved(to, target)) {
      throw new InvocationError(
        `cannot write ${lineText(to)}: /zookeeper belongs to the server; name another path after the file`,
      );
    }
    if (deniedCount > 0) context.out.error(`${name} ${deniedText(deniedCount)}`);
    const { connectString } = target;
    const tree = ClientTree.of(await target.connect(), target);
    const source = { read: checked.read, notes: () => checked.notes, from };
    const job = { ...source, to, tree, connectString, createsParents: true, isMove: false };
    const command = new CopyCommand(job, rules, context);
    const result = await command.run();
    await command.report('imported', result);
    return deniedCount > 0 || command.isPart(result) ? partialExit(args, context) : Exit.FINE;
  } finally {
    await input.close();
  }
});

/** Bytes that can be read several times. */
type RepeatableInput = {
  read(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  close(): Promise<void>;
};

/** Opens a file, a pipe, or standard input for `-`. */
async function openInput(file: string, context: Context): Promise<RepeatableInput> {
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
    for (let position = 0; ;) {
      const chunk = await handle.read(position, CHUNK_BYTES);
      if (chunk.length === 0) return;
      position += chunk.length;
      yield chunk;
    }
  }
  return { read, close: () => handle.close() };
}
