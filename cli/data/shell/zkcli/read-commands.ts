/** The commands of zkCli that read and watch. */
import type { WatchOptions } from '../../../../client/okapi-client.ts';
import { isZkError, ZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { WatcherType } from '../../../../protocol/watch-event.ts';
import { permsText } from '../../../output/value-text.ts';
import { visitSubtree } from './subtree.ts';
import { type ParsedLine, pathProblem } from './syntax.ts';
import {
  dataOrNull,
  printStat,
  usageText,
  type ZkCliCommand,
  type ZkCliPorts,
} from './zkcli-command.ts';
import { ZkCliCrash, ZkCliError } from './zkcli-error.ts';

const ls: ZkCliCommand = {
  name: 'ls',
  usage: '[-s] [-w] [-R] path',
  flags: ['s', 'w', 'R', '?'],
  minOperands: 0,
  async run(line, ports) {
    const { operands, options } = line;
    if (options.has('?')) {
      ports.out('usage: ls [options] path\n -?   help\n -R   recurse\n -s   stat\n -w   watch');
    }
    const watch = watchOf(line, { name: 'ls', usage: '[-w]' }, ports);
    const [path] = operands;
    if (path === undefined) throw new ZkCliError(usageText(ls));
    if (options.has('R')) {
      const print = async (paths: readonly string[]): Promise<void> => {
        for (const each of paths) ports.out(each);
        await ports.drained();
      };
      return visitSubtree(path, { isWatched: watch.watch !== undefined }, print, ports);
    }
    const { children, stat } = await (await ports.client(path)).getChildrenWithStat(path, watch);
    ports.out(`[${children.toSorted().join(', ')}]`);
    if (options.has('s')) printStat(stat, ports);
  },
};

const get: ZkCliCommand = {
  name: 'get',
  usage: '[-s] [-w] [-b] [-x] path',
  optionHelp: [
    ' -b   Output data in base64 format',
    ' -s   Print znode stats additionally',
    ' -w   Watch for changes on the znode',
    ' -x   Output data in hexdump format',
  ],
  flags: ['s', 'w', 'b', 'x'],
  async run(line, ports) {
    const { operands, options } = line;
    const path = operands[0]!;
    const watch = watchOf(line, { name: 'get', usage: '[-s] [-w]' }, ports);
    const { data, stat } = await (await ports.client(path)).getData(path, watch);
    const bytes = dataOrNull(data);
    if (options.has('x')) ports.out(hexDump(bytes));
    else ports.out(bytes.toString(options.has('b') ? 'base64' : 'utf8'));
    if (options.has('s')) printStat(stat, ports);
  },
};

const stat: ZkCliCommand = {
  name: 'stat',
  usage: '[-w] path',
  flags: ['w'],
  async run(line, ports) {
    const path = line.operands[0]!;
    const watch = watchOf(line, { name: 'stat', usage: '[-w]' }, ports);
    const found = await (await ports.client(path)).exists(path, watch);
    if (found === null) throw new ZkError({ code: ErrorCode.NONODE, path, operation: 'exists' });
    printStat(found, ports);
  },
};

const getAcl: ZkCliCommand = {
  name: 'getAcl',
  usage: '[-s] path',
  flags: ['s'],
  async run({ operands: [path = ''], options }, ports) {
    const found = await (await ports.client(path)).getACL(path);
    for (const { id, perms } of found.acl) {
      const letters = permsText(perms).replace(/[-+].*/, '');
      ports.out(`${juteText(id.scheme)},${juteText(id.id)}\n: ${letters}`);
    }
    if (options.has('s')) printStat(found.stat, ports);
  },
};

const getAllChildrenNumber: ZkCliCommand = {
  name: 'getAllChildrenNumber',
  usage: 'path',
  async run({ operands: [path = ''] }, ports) {
    ports.out(String(await (await ports.client(path)).getAllChildrenNumber(path)));
  },
};

const getEphemerals: ZkCliCommand = {
  name: 'getEphemerals',
  usage: 'path',
  minOperands: 0,
  async run({ operands: [path = '/'] }, ports) {
    ports.out(`[${(await (await ports.client(path)).getEphemerals(path)).join(', ')}]`);
  },
};

const sync: ZkCliCommand = {
  name: 'sync',
  usage: 'path',
  async run({ operands: [path = ''] }, ports) {
    try {
      await (await ports.client(path)).sync(path);
      ports.out('Sync is OK');
    } catch (error) {
      if (!isZkError(error)) throw error;
      ports.out(`Sync has failed. rc=${error.code}`);
    }
  },
};

const whoami: ZkCliCommand = {
  name: 'whoami',
  usage: '',
  hasPath: false,
  async run(_, ports) {
    const identities = await (await ports.client(null)).whoAmI();
    ports.out('Auth scheme: User');
    for (const { authScheme, user } of identities) ports.out(`${authScheme}: ${user}`);
  },
};

const addWatch: ZkCliCommand = {
  name: 'addWatch',
  usage:
    '[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE',
  values: ['m'],
  async run({ operands, options }, ports) {
    const path = operands[0]!;
    const mode = options.get('m')?.toUpperCase();
    if (operands.length > 1 || !/^PERSISTENT(_RECURSIVE)?$/.test(mode ?? 'PERSISTENT')) {
      throw new ZkCliError(usageText(addWatch));
    }
    if (mode !== undefined) ports.memory.isWatchRecursive = mode !== 'PERSISTENT';
    const problem = pathProblem(path);
    if (problem !== null) throw new ZkCliCrash(`java.lang.IllegalArgumentException: ${problem}`);
    const recursive = ports.memory.isWatchRecursive;
    await (await ports.client(path)).addWatch(path, ports.watcher, { recursive });
  },
};

/** The options of `removewatches`, of which the first counts. */
const WATCHER_TYPES: readonly (readonly [flag: string, type: WatcherType])[] = [
  ['c', WatcherType.Children],
  ['d', WatcherType.Data],
  ['p', WatcherType.Persistent],
  ['r', WatcherType.PersistentRecursive],
];

const removewatches: ZkCliCommand = {
  name: 'removewatches',
  usage: 'path [-c|-d|-a] [-l]',
  flags: ['c', 'd', 'p', 'r', 'a', 'l'],
  async run({ operands: [path = ''], options }, ports) {
    const type = WATCHER_TYPES.find(([flag]) => options.has(flag))?.[1] ?? WatcherType.Any;
    await (await ports.client(path)).removeWatches(path, type, { local: options.has('l') });
  },
};

export const READ_COMMANDS: readonly ZkCliCommand[] = [
  ls,
  get,
  stat,
  getAcl,
  getAllChildrenNumber,
  getEphemerals,
  sync,
  whoami,
  addWatch,
  removewatches,
];

/** Returns the watch that `-w` asks for, or any second operand, which is the deprecated form. */
function watchOf(
  { operands, options }: ParsedLine,
  { name, usage }: { readonly name: string; readonly usage: string },
  ports: ZkCliPorts,
): WatchOptions {
  if (operands.length > 1) {
    const instead = `Please use '${name} ${usage} path' instead.`;
    ports.error(`'${name} path [watch]' has been deprecated. ${instead}`);
  }
  return operands.length > 1 || options.has('w') ? { watch: ports.watcher } : {};
}

/** Returns a string as `toString` of a Jute record has it. */
function juteText(text: string | null): string {
  if (text === null) return '';
  const code = (it: string): string => it.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0');
  return `'${text.replace(/[\0\n\r,}%]/g, (it) => `%${code(it)}`)}`;
}

/** Returns the table of Netty's `prettyHexDump`. */
function hexDump(bytes: Buffer): string {
  if (bytes.length === 0) return '';
  const border = `+${'-'.repeat(49)}+`;
  const rule = `+--------${border}----------------+`;
  const digits = [...'0123456789abcdef'].map((digit) => `  ${digit}`).join('');
  const lines = [`         ${border}`, `         |${digits} |`, rule];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = bytes.subarray(at, at + 16);
    const hex = row.toString('hex').replace(/../g, ' $&').padEnd(48);
    const text = row.toString('latin1').replace(/[^ -~]/g, '.');
    lines.push(`|${at.toString(16).padStart(8, '0')}|${hex} |${text.padEnd(16)}|`);
  }
  return [...lines, rule].join('\n');
}
