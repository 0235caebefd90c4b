import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import type { NodeStat } from '../../../../client/node-stat.ts';
import { isFinal, type OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { isGzip, openGzip } from '../../../../lib/gzip-value.ts';
import { pastedWord } from '../../../../lib/text/shell-word.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import { nameOf } from '../../../../protocol/path.ts';
import { type Declaration, defineCommand } from '../../../command/command.ts';
import type { Context } from '../../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../../command/exit.ts';
import { PATH_OPERAND } from '../../../command/znode-operands.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { lineText } from '../../../output/value-text.ts';
import { statJson } from '../../node/stat-text.ts';
import { editedData } from '../edited-data.ts';
import { repeatedCommand } from '../repeated-command.ts';
import { BROKEN_JSON, breaksJson } from '../warnings.ts';

const TEXT = {
  name: 'edit',
  description:
    'Opens the data of a znode in $VISUAL or $EDITOR, which can include arguments, and stores ' +
    'what you save. If the data had no final newline, one that the editor adds is removed. Gzip ' +
    'data is decompressed for the editor, and compressed again.\n\n' +
    'If the znode has changed in the meantime, edit stores nothing, and prints the path of a ' +
    'private file with your text.',
  operands: { path: PATH_OPERAND },
  options: CLIENT_OPTIONS,
  examples: [['edit /app/config', 'edit without overwriting a concurrent change']],
} as const satisfies Declaration;

export const edit = defineCommand(TEXT, async (args, context) => {
  const path = resolvePath(args.path, context);
  const editor = chosenEditor(context);
  const target = await context.openTarget(args);
  let client = await target.connect();
  const original = await client.getData(path);
  const opened = original.data !== null && isGzip(original.data) ? openGzip(original.data) : null;
  const shown = opened ?? original.data;
  // Only the owner can enter the directory, which also has the editor's swap files.
  const directory = await mkdtemp(join(tmpdir(), 'okapi-edit-'));
  // Editors choose the syntax by the end of the name, and some would compress a file `.gz`.
  const file = join(
    directory,
    (opened === null ? nameOf(path) : nameOf(path).replace(/\.gz$/, ''))
      .replace(/[^\w.-]/g, '_')
      .slice(-100) || 'root',
  );
  let data: Uint8Array | null = null;
  let stat = original.stat;
  try {
    await writeFile(file, shown ?? '', { mode: 0o600 });
    context.out.flush();
    const failure = await runEditor(editor, file);
    data = editedData(shown, await readFile(file));
    if (failure !== null) {
      throw new CommandError(
        `${lineText(path)} is unchanged: the editor (${lineText(editor)}) ${failure}`,
      );
    }
    if (data !== null) {
      const isDoubtful = context.canAsk() && breaksJson(shown, data);
      if (isDoubtful && !(await context.confirm(`Store it, although ${BROKEN_JSON}?`))) {
        throw new CommandError(`${lineText(path)} is unchanged: the answer was not yes`);
      }
      // A session expires while a laptop sleeps.
      await client.sync(path).catch(() => null);
      if (isFinal(client.state)) client = await target.connect();
      stat = await store(client, path, opened === null ? data : gzipSync(data), original.stat);
    }
  } catch (error) {
    if (data === null) {
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
    await writeFile(file, data).catch(() => null);
    const [set, input] = [repeatedCommand(['set', path, '-'], args), `< ${pastedWord(file)}`];
    const command = opened === null ? `${set} ${input}` : `gzip ${input} | ${set}`;
    throw new CommandError(
      `${(error as Error).message}; your text is in ${file}\nTo store it regardless: ${command}`,
      { cause: error },
    );
  }
  await rm(directory, { recursive: true, force: true });
  if (args.json) {
    context.out.json({ path, changed: data !== null, ...statJson(stat, context.time) });
  } else {
    context.out.line(
      `${lineText(path)} ${data === null ? 'is unchanged' : `has version ${stat.version}`}`,
    );
  }
  return Exit.FINE;
});

function chosenEditor(context: Context): string {
  const named = ['VISUAL', 'EDITOR'].map((name) => context.environmentVariable(name)?.trim());
  const editor = named.find((it) => it !== undefined && it !== '');
  if (editor !== undefined) return editor;
  if (context.canAsk()) return process.platform === 'win32' ? 'notepad' : 'vi';
  throw new InvocationError(
    'cannot start an editor: there is no terminal, and $EDITOR is not set; set it, or use okapi set',
  );
}

/** Runs the editor through the shell, as git does. Resolves with its failure; null for none. */
async function runEditor(editor: string, file: string): Promise<string | null> {
  // The terminal sends Ctrl-C to the editor and to this process.
  const ignore = (): void => {};
  process.on('SIGINT', ignore);
  try {
    const child =
      process.platform === 'win32'
        ? spawn(`${editor} "${file}"`, { stdio: 'inherit', shell: true })
        : spawn('/bin/sh', ['-c', `trap : INT; ${editor} "$@"`, 'sh', file], { stdio: 'inherit' });
    const [code, signal] = await once(child, 'exit');
    if (code === 0) return null;
    if (code === 126 || code === 127) return 'cannot be started; correct $VISUAL or $EDITOR';
    return code === null ? `has ended by ${signal}` : `has ended with exit code ${code}`;
  } finally {
    process.off('SIGINT', ignore);
  }
}

/** @throws CommandError if the znode is no longer the one that was read */
async function store(
  client: OkapiClient,
  path: string,
  data: Uint8Array,
  read: NodeStat,
): Promise<NodeStat> {
  const conflict = (what: string): CommandError =>
    new CommandError(`${lineText(path)} was not stored: another client has ${what} it meanwhile`);
  const now = await client.exists(path);
  if (now === null) throw conflict('deleted');
  // A successor can have the same version.
  if (!equalInt64(now.czxid, read.czxid)) throw conflict('replaced');
  return await client.setData(path, data, read.version).catch((error: unknown) => {
    throw isZkError(error, ErrorCode.BADVERSION) ? conflict('changed') : error;
  });
}
