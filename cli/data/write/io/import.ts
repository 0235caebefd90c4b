import { validatePath } from '../../../../protocol/path.ts';
import { checkExport, deniedText } from '../../../../subtree/transfer/export-check.ts';
import { readLines } from '../../../../subtree/transfer/export-lines.ts';
import { readExport } from '../../../../subtree/transfer/export-reader.ts';
import { type Declaration, defineCommand } from '../../../command/command.ts';
import { Exit, InvocationError } from '../../../command/exit.ts';
import { partialExit } from '../../../command/question.ts';
import { resolvePath } from '../../../command/znode-path.ts';
import { isReserved } from '../../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../../connect/client-options.ts';
import { ClientTree } from '../../../connect/client-tree.ts';
import { lineText } from '../../../output/value-text.ts';
import { COPY_OPTIONS, CopyCommand, copyRules } from '../copy-command.ts';
import { openInput } from './repeatable-input.ts';

/** Memory in which about 100,000 small znodes are kept, so that their file is parsed only once. */
const HELD_BYTES = 64 << 20;

const TEXT = {
  name: 'import',
  description:
    'Creates znodes from an okapi export file, with their data, ACLs, counters and any missing ' +
    'parents. It first validates the whole file and compares it with the server, and writes ' +
    'nothing if the file is corrupt or an existing znode differs. Identical znodes are left ' +
    'untouched, so an interrupted import can be run again. Nothing is deleted. Ephemeral ' +
    'znodes are reported and skipped.\n\n' +
    'The file can be UTF-8, or UTF-16 with a BOM, with any line endings.',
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
  const word = args.path;
  const place = word === null ? null : resolvePath(word, context);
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
    const source = {
      read: checked.read,
      notes: () => checked.notes,
      from,
    };
    const job = { ...source, to, tree, connectString, createsParents: true, isMove: false };
    const command = new CopyCommand(job, rules, context);
    const result = await command.run();
    await command.report('imported', result);
    return deniedCount > 0 || command.isPart(result) ? partialExit(args, context) : Exit.FINE;
  } finally {
    await input.close();
  }
});
