import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { asBuffer } from '../../../lib/as-buffer.ts';
import { ACL_COMMAND_REMEDY, LOCKED_OUT } from '../../../lib/text/acl-remedy.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { pastedWord } from '../../../lib/text/shell-word.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { nameOf, parentPath, QUOTA_PATH } from '../../../protocol/path.ts';
import { LIMITS_NODE, limitsPath, statsPath } from '../../../storage/tree/quota.ts';
import { StatsTrack } from '../../../storage/tree/stats-track.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { ApiChangeDetails } from '../../../subtree/api/tree-types.ts';
import { isMaskedAcl } from '../../../subtree/tree/acls.ts';
import { isPresent, missingParents } from '../../../subtree/tree/present-nodes.ts';
import type { NodeChange } from '../../../subtree/write/node-change.ts';
import { writeNodes } from '../../../subtree/write/node-writer.ts';
import {
  type Arguments,
  type Declaration,
  defineCommand,
  type JsonArguments,
} from '../../command/command.ts';
import type { Context, Target, TargetArguments } from '../../command/context.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { PATH_OPERAND } from '../../command/znode-operands.ts';
import { resolvePath } from '../../command/znode-path.ts';
import { chrootOf, isReserved } from '../../connect/chroot.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { nullIf } from '../../connect/null-if.ts';
import { fittedTable } from '../../output/fitted-table.ts';
import { lineText } from '../../output/value-text.ts';
import { walkEntries } from '../node/read-tree.ts';
import { type Unenforced, whyUnenforced } from './quota-enforcement.ts';

/** The limits of a quota: the option, and the key in `zookeeper_limits`. */
const LIMITS = [
  { name: 'count', key: 'count' },
  { name: 'bytes', key: 'bytes' },
  { name: 'hard-count', key: 'countHardLimit' },
  { name: 'hard-bytes', key: 'byteHardLimit' },
] as const;

const SIZE_FORM = 'as in 4096, 500kB or 10MiB';

/** −1 stands for no limit. */
type Limits = Record<(typeof LIMITS)[number]['key'], number>;

type LimitKind = 'soft' | 'hard';

const QUOTA_TEXT = {
  name: 'quota',
  description:
    'Prints the limits and usage of quotas on, above and below a znode. Change them with okapi ' +
    'quota set and okapi quota delete, or with zkCli.',
  operands: { path: { ...PATH_OPERAND, describe: 'znode path; default /', required: false } },
  options: CLIENT_OPTIONS,
  examples: [
    ['quota', 'all quotas'],
    ['quota /app', 'quotas that affect /app'],
  ],
} as const satisfies Declaration;

const QUOTA_SET_TEXT = {
  name: 'quota set',
  description:
    'Sets limits for a subtree; its other limits are unchanged. The count includes the znode ' +
    'itself. A server logs writes beyond a soft limit, and rejects writes beyond a hard limit, ' +
    'both only with enforceQuota=true. If a member lacks that setting, the command warns about ' +
    'a soft limit and refuses a hard one. Quotas cannot be nested.',
  operands: { path: PATH_OPERAND },
  options: {
    count: { short: 'n', value: 'number', isCount: true, describe: 'the soft limit of znodes' },
    bytes: { short: 'b', value: 'size', describe: `the soft limit of data, ${SIZE_FORM}` },
    'hard-count': {
      short: 'N',
      value: 'number',
      isCount: true,
      describe: 'the hard limit of znodes',
    },
    'hard-bytes': { short: 'B', value: 'size', describe: `the hard limit of data, ${SIZE_FORM}` },
    ...CLIENT_OPTIONS,
  },
  examples: [['quota set /app --count 1000 --hard-bytes 10MB', 'two limits']],
} as const satisfies Declaration;

export const quotaSet = defineCommand(QUOTA_SET_TEXT, (args, context) =>
  set(args, context).catch(explainDenial),
);

const QUOTA_DELETE_TEXT = {
  name: 'quota delete',
  description: 'Deletes the quota on a znode, or some of its limits.',
  operands: { path: PATH_OPERAND },
  options: {
    count: { short: 'n', describe: 'only the soft limit of znodes' },
    bytes: { short: 'b', describe: 'only the soft limit of data' },
    'hard-count': { short: 'N', describe: 'only the hard limit of znodes' },
    'hard-bytes': { short: 'B', describe: 'only the hard limit of data' },
    ...CLIENT_OPTIONS,
  },
  examples: [['quota delete /app', 'all limits']],
} as const satisfies Declaration;

export const quotaDelete = defineCommand(QUOTA_DELETE_TEXT, (args, context) =>
  remove(args, context).catch(explainDenial),
);

export const quota = defineCommand(QUOTA_TEXT, async (args, context) => {
  const path = resolvePath(args.path ?? '/', context);
  const { client, target } = await connectToRoot(args, context);
  const paths = await relatedQuotas(client, path);
  if (paths.length === 0) context.out.error(`no quota concerns ${lineText(path)}`);
  const kind = await print(client, paths, args, context);
  if (kind !== null) warn(kind, await whyUnenforced(client, target), context);
  return Exit.FINE;
});

async function set(args: Arguments<typeof QUOTA_SET_TEXT>, context: Context): Promise<Exit> {
  const path = resolvePath(args.path, context);
  const fail = (why: string): string => `cannot set a quota on ${lineText(path)}: ${why}`;
  const given: Partial<Limits> = {};
  for (const { name, key } of LIMITS) {
    const text = args[name];
    if (text !== null) given[key] = parseLimit(name, String(text));
  }
  if (Object.keys(given).length === 0) {
    throw new InvocationError(
      fail('no limit is given; add --count, --bytes, --hard-count or --hard-bytes'),
    );
  }
  if (path === '/' || isReserved(path, { connectString: null })) {
    throw new InvocationError(
      fail('servers have no quotas on / and /zookeeper; name another znode'),
    );
  }
  const { client, target } = await connectToRoot(args, context);
  if (!(await isPresent(ClientTree.of(client), path)))
    throw new CommandError(fail('it does not exist; create it first'));
  const related = await relatedQuotas(client, path);
  const other = related.find((it) => it !== path);
  if (other !== undefined) {
    throw new CommandError(
      fail(
        `${lineText(other)} has one, and quotas cannot be nested; change that one, or delete it first`,
      ),
    );
  }
  const isHard = given.countHardLimit !== undefined || given.byteHardLimit !== undefined;
  const unenforced = await whyUnenforced(client, target);
  if (isHard && unenforced?.isCertain === true)
    throw new CommandError(fail(`a hard limit would have no effect: ${unenforced.text}`));
  if (related.length > 0) await changeLimits(client, path, given);
  else {
    // Apache's server protects a quota only by the ACLs of its own znodes.
    const top = (await ClientTree.of(client).read([QUOTA_PATH], 'head'))[0]!;
    if (typeof top === 'string' || isMaskedAcl(top.acl)) {
      const why = `its znodes take the ACL of ${QUOTA_PATH}, and reading all of that needs ADMIN`;
      throw new CommandError(fail(`${why}; ${ACL_COMMAND_REMEDY}`));
    }
    const create = (at: string, data: Buffer | null = null): NodeChange => ({
      kind: 'create',
      path: at,
      data,
      acl: top.acl,
    });
    await writeNodes(ClientTree.of(client), [
      ...(await missingParents(ClientTree.of(client), limitsPath(path))).map((it) => create(it)),
      create(limitsPath(path), asBuffer(limitsData({ ...limitsOf(null), ...given }))),
      // The server counts the subtree when this znode is created.
      create(statsPath(path), Buffer.from('count=0,bytes=0')),
    ]);
  }
  const kind = await print(client, [path], args, context);
  if (kind !== null) warn(kind, unenforced, context);
  return Exit.FINE;
}

/** Warns about the strictest kind of the limits. A soft one is not worth a doubt. */
function warn(kind: LimitKind, unenforced: Unenforced | null, { out }: Context): void {
  if (unenforced === null) return;
  const { isCertain, text } = unenforced;
  if (kind === 'hard')
    out.error(`warning: hard limits ${isCertain ? 'are not' : 'may not be'} enforced: ${text}`);
  else if (isCertain) out.error(`warning: writes beyond soft limits are not logged: ${text}`);
}

/** Names `/zookeeper/quota` in a denial: the ACL of the refused znode can permit the change. */
function explainDenial(error: unknown): never {
  const details: ApiChangeDetails = (error instanceof ApiError && error.problem.details) || {};
  const isOfClient = isZkError(error, ErrorCode.NOAUTH);
  if (!isOfClient && details.error !== 'NOAUTH') throw error;
  const path = (isOfClient ? error.path : details.path) ?? QUOTA_PATH;
  if (!path.startsWith(QUOTA_PATH)) throw error;
  throw new CommandError(
    `cannot change the quota: not permitted by the ACL of ${QUOTA_PATH}, or of a znode below it; log in with --auth as a user that it names, or see why with okapi auth explain ${pastedWord(path)}; ${LOCKED_OUT}`,
  );
}

async function remove(args: Arguments<typeof QUOTA_DELETE_TEXT>, context: Context): Promise<Exit> {
  const path = resolvePath(args.path, context);
  const { client } = await connectToRoot(args, context);
  if (path === '/' || !(await isPresent(ClientTree.of(client), limitsPath(path)))) {
    throw new CommandError(`${lineText(path)} has no quota; okapi quota lists all quotas`);
  }
  const named = LIMITS.filter(({ name }) => args[name]);
  if (named.length > 0) {
    await changeLimits(client, path, Object.fromEntries(named.map(({ key }) => [key, -1])));
    await print(client, [path], args, context);
    return Exit.FINE;
  }
  const hasStats = await isPresent(ClientTree.of(client), statsPath(path));
  const paths = [limitsPath(path), ...(hasStats ? [statsPath(path)] : [])];
  await client.multi(paths.map((it) => ({ kind: 'delete', path: it })));
  try {
    for (let at = QUOTA_PATH + path; at !== QUOTA_PATH; at = parentPath(at))
      await client.delete(at);
  } catch (error) {
    // The ancestor leads to another quota.
    if (!isZkError(error, ErrorCode.NOTEMPTY)) throw error;
  }
  if (args.json) context.out.json({ path });
  return Exit.FINE;
}

async function connectToRoot(
  args: TargetArguments,
  context: Context,
): Promise<{ readonly client: OkapiClient; readonly target: Target }> {
  const target = await context.openTarget(args);
  if (chrootOf(target) === '') return { client: await target.connect(), target };
  throw new InvocationError(
    'cannot reach the quotas: they are outside of the chroot; name the servers without it, and give the whole path',
  );
}

/** Returns the paths with a quota that are `path`, its ancestors or its descendants. */
async function relatedQuotas(client: OkapiClient, path: string): Promise<string[]> {
  const found: string[] = [];
  const entries = walkEntries(ClientTree.of(client), { path: QUOTA_PATH, parts: 'stat' });
  for await (const entry of entries) {
    if (nameOf(entry.path) !== LIMITS_NODE) continue;
    const limited = parentPath(entry.path).slice(QUOTA_PATH.length);
    if (limited !== '' && (isBelow(limited, path) || isBelow(path, limited))) found.push(limited);
  }
  return found;
}

async function changeLimits(
  client: OkapiClient,
  path: string,
  changes: Partial<Limits>,
): Promise<void> {
  const { data, stat } = await client.getData(limitsPath(path));
  const limits = { ...limitsOf(data), ...changes };
  await client.setData(limitsPath(path), limitsData(limits), stat.version);
}

/** Resolves with the strictest kind of limit that the quotas have; null if they have none. */
async function print(
  client: OkapiClient,
  paths: readonly string[],
  args: JsonArguments,
  { out }: Context,
): Promise<LimitKind | null> {
  let kind: LimitKind | null = null;
  const rows = [['PATH', 'ZNODES', 'SOFT', 'HARD', 'BYTES', 'SOFT', 'HARD']];
  for (const path of paths) {
    const limits = limitsOf((await client.getData(limitsPath(path))).data);
    if (limits.countHardLimit >= 0 || limits.byteHardLimit >= 0) kind = 'hard';
    else if (limits.count >= 0 || limits.bytes >= 0) kind ??= 'soft';
    const stats = await client.getData(statsPath(path)).catch(nullIf(ErrorCode.NONODE));
    const usage = limitsOf(stats?.data ?? null);
    const numbers = Object.entries({
      count: usage.count,
      countLimit: limits.count,
      countHardLimit: limits.countHardLimit,
      bytes: usage.bytes,
      byteLimit: limits.bytes,
      byteHardLimit: limits.byteHardLimit,
    }).map(([name, value]) => [name, value < 0 ? null : value] as const);
    if (args.json) out.json({ path, ...Object.fromEntries(numbers) });
    else
      rows.push([
        lineText(path),
        ...numbers.map(([, it]) => (it === null ? '-' : toCountText(it))),
      ]);
  }
  if (rows.length > 1) out.line(fittedTable(rows, { right: [1, 2, 3, 4, 5, 6] }).join('\n'));
  return kind;
}

function limitsOf(data: Uint8Array | null): Limits {
  const { count, bytes, countHardLimit, byteHardLimit } = new StatsTrack(data);
  return { count, bytes, countHardLimit, byteHardLimit };
}

/** Returns the data of `zookeeper_limits` as zkCli writes it. */
function limitsData(limits: Limits): Uint8Array {
  const pairs = Object.entries(limits).map(([key, value]) => `${key}=${longText(value)}`);
  return new StatsTrack(Buffer.from(pairs.join(','))).toBytes();
}

/** The largest limits are rounded up when they are read, to a number that Java would reject. */
function longText(value: number): string {
  return value >= 2 ** 63 ? String(2n ** 63n - 1n) : BigInt(value).toString();
}

/** @throws InvocationError */
function parseLimit(option: string, text: string): number {
  if (option.endsWith('count')) {
    if (Number(text) >= 1 && Number(text) < 2 ** 31) return Number(text);
    throw new InvocationError(`--${option} ${text}: expected a number from 1 to 2147483647`);
  }
  const [, digits, prefix, binary] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?b|b)?$/i.exec(text) ?? [];
  const power = prefix === undefined ? 0 : 'kmgt'.indexOf(prefix.toLowerCase()) + 1;
  const bytes = Number(digits) * (binary === undefined ? 1000 : 1024) ** power;
  if (Number.isSafeInteger(power === 0 ? bytes : Math.round(bytes))) return Math.round(bytes);
  throw new InvocationError(`--${option} ${text}: expected a size, as in 4096, 500kB or 10MiB`);
}
