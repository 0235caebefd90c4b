import { isEphemeralNode, type NodeStat } from '../../../client/node-stat.ts';
import { compareInt64, equalInt64 } from '../../../protocol/int64.ts';
import { nameOf } from '../../../protocol/path.ts';
import { parseId } from '../../command/arguments.ts';
import {
  type Declaration,
  defineCommand,
  type Options,
  type Values,
} from '../../command/command.ts';
import { InvocationError } from '../../command/exit.ts';
import { MOMENT_FORM, parseMoment } from '../../command/moment.ts';
import type { WallClock } from '../../output/output.ts';
import { shownPath } from '../../output/visible-text.ts';
import { openTree, TREE_OPTIONS } from './open-tree.ts';
import { globPattern, regularExpression } from './patterns.ts';
import { type WalkEntry, walkEntries } from './read-tree.ts';
import { entryJson } from './stat-text.ts';
import { SUBTREE_OPERAND, subtreePath } from './subtree-arguments.ts';
import { TreeVisit } from './visit-tree.ts';

const FIND_OPTIONS = {
  name: { value: 'pattern', describe: 'the name matches this glob pattern (*, ? and […])' },
  iname: { value: 'pattern', describe: 'like --name, but case-insensitive' },
  regex: { value: 'expression', describe: 'part of the path matches this regular expression' },
  type: { value: 'kind', choices: ['ephemeral', 'persistent'], describe: 'znode type' },
  owner: { value: 'session', describe: 'ephemeral znodes of this session' },
  size: { value: 'bytes', describe: 'data size; +10k means larger, --size=-1M smaller' },
  empty: { describe: 'no data and no children' },
  since: { value: 'time', describe: `data last written at or after this time, ${MOMENT_FORM}` },
  until: { value: 'time', describe: 'data last written at or before this time' },
} as const satisfies Options;

const TEXT = {
  name: 'find',
  description:
    'Prints the paths of the znodes in a subtree that match all conditions. Options also accept ' +
    'a single dash, as in -name.',
  operands: { path: SUBTREE_OPERAND },
  options: {
    ...FIND_OPTIONS,
    maxdepth: { value: 'levels', isCount: true, describe: 'descend at most this many levels' },
    ...TREE_OPTIONS,
  },
  examples: [
    ["find /app --name 'lock-*'", 'by name'],
    ['find --size +100k', 'large values'],
    ['find /app --since 1h', 'data that was written in the last hour'],
    ['find --type ephemeral', 'all ephemeral znodes'],
  ],
} as const satisfies Declaration;

export const find = defineCommand(TEXT, async (args, context) => {
  const { out, style, time } = context;
  const path = subtreePath(args.path, context);
  const isWanted = findFilter(args, time);
  const maxDepth = args.maxdepth ?? undefined;
  const tree = await openTree(args, context);
  const visit = new TreeVisit(context);
  await visit.each(walkEntries(tree, { path, parts: 'stat', depth: maxDepth }), (entry) => {
    if (!isWanted(entry)) return;
    if (args.json) out.json(entryJson(entry, time));
    else out.line(shownPath(entry.path, style));
  });
  return visit.end();
});

/**
 * Returns the test of {@link FIND_OPTIONS}. A znode that may not be read passes only conditions on
 * its path.
 *
 * @throws InvocationError
 */
function findFilter(
  args: Values<typeof FIND_OPTIONS>,
  time: WallClock,
): (entry: WalkEntry) => boolean {
  const ofPath: ((path: string) => boolean)[] = [];
  const ofStat: ((stat: NodeStat) => boolean)[] = [];
  for (const name of ['name', 'iname'] as const) {
    if (args[name] === null) continue;
    const pattern = globPattern(args[name], name === 'iname' ? 'i' : '');
    ofPath.push((path) => pattern.test(nameOf(path)));
  }
  if (args.regex !== null) {
    const pattern = regularExpression(args.regex, '');
    ofPath.push((path) => pattern.test(path));
  }
  if (args.type !== null) ofStat.push((it) => isEphemeralNode(it) === (args.type === 'ephemeral'));
  if (args.owner !== null) {
    const session = parseId(args.owner, `--owner ${args.owner}`, 'session id');
    ofStat.push((it) => equalInt64(it.ephemeralOwner, session));
  }
  if (args.size !== null) ofStat.push(sizeTest(args.size));
  if (args.empty) ofStat.push((it) => it.dataLength === 0 && it.numChildren === 0);
  for (const name of ['since', 'until'] as const) {
    if (args[name] === null) continue;
    const moment = parseMoment(args[name], `--${name}`, time, { allowsFuture: name === 'until' });
    const order = (it: NodeStat): number =>
      moment.kind === 'time' ? it.mtimeMs - moment.ms : compareInt64(it.mzxid, moment.zxid);
    ofStat.push((it) => (name === 'since' ? order(it) >= 0 : order(it) <= 0));
  }
  return (entry) =>
    ofPath.every((test) => test(entry.path)) &&
    ofStat.every((test) => entry.kind === 'node' && test(entry.stat));
}

function sizeTest(text: string): (stat: NodeStat) => boolean {
  const [, sign, number, unit = '', binary] =
    /^([+-]?)(\d+(?:\.\d+)?)(?:([km])(i)?)?[bc]?$/i.exec(text) ?? [];
  if (number === undefined) {
    throw new InvocationError(`--size ${text}: expected bytes, as in 100, +10k or --size=-1M`);
  }
  const bytes =
    Number(number) * (binary ? 1024 : 1000) ** ['', 'k', 'm'].indexOf(unit.toLowerCase());
  const wanted = Number(`${sign}${sign === '' ? 0 : 1}`);
  return ({ dataLength }) => Math.sign(dataLength - bytes) === wanted;
}
