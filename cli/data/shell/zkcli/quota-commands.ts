/** The commands of zkCli for quotas, which are znodes below /zookeeper/quota. */

import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { parentPath, QUOTA_PATH } from '../../../../protocol/path.ts';
import { LIMITS_NODE, limitsPath, statsPath } from '../../../../storage/tree/quota.ts';
import { StatsTrack } from '../../../../storage/tree/stats-track.ts';
import { nullIf } from '../../../connect/null-if.ts';
import { visitSubtree } from './subtree.ts';
import { parseInteger } from './syntax.ts';
import { usageText, type ZkCliCommand, type ZkCliPorts } from './zkcli-command.ts';
import { OptionError, ZkCliError } from './zkcli-error.ts';

/** Key of `StatsTrack` for each option. */
const KEYS: Readonly<Record<string, string>> = {
  n: 'count',
  b: 'bytes',
  N: 'countHardLimit',
  B: 'byteHardLimit',
};

const NO_LIMITS = 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=-1';

const setquota: ZkCliCommand = {
  name: 'setquota',
  usage: '-n|-b|-N|-B val path',
  values: Object.keys(KEYS),
  isExclusive: true,
  minOperands: 0,
  async run({ operands: [path], options }, ports) {
    const [[letter, text] = ['', '']] = options;
    if (letter === '') {
      const choices =
        '-n num soft quota, -b bytes soft quota, -N num hard quota, -B bytes hard quota';
      throw new OptionError('MissingOption', `Missing required option: [${choices}]`);
    }
    if (path === undefined) throw new ZkCliError(usageText(setquota));
    // zkCli reports these problems with the exit code 0.
    if (path.startsWith(QUOTA_PATH)) {
      return ports.error(`cannot set a quota under the path: ${QUOTA_PATH}`);
    }
    const isCount = letter.toLowerCase() === 'n';
    const limit = parseInteger(text, isCount ? 32 : 64);
    if (limit === null) {
      return ports.error('NumberFormatException happens when parsing the option value');
    }
    if (isCount && limit <= 0) return ports.error('the num quota must be greater than zero');
    if (limit < 0) return ports.error('the bytes quota must be greater than or equal to zero');
    await writeQuota(path, `${KEYS[letter]}=${limit}`, ports);
  },
};

const listquota: ZkCliCommand = {
  name: 'listquota',
  usage: 'path',
  async run({ operands: [path = ''] }, ports) {
    ports.error(`absolute path is ${limitsPath(path)}`);
    const client = await ports.client(limitsPath(path));
    try {
      const limits = await readTrack(client, limitsPath(path));
      const usage = await readTrack(client, statsPath(path));
      ports.out(`Output quota for ${path} ${limits}\nOutput stat for ${path} ${usage}`);
    } catch (error) {
      if (!isZkError(error, ErrorCode.NONODE)) throw error;
      ports.error(`quota for ${path} does not exist.`);
    }
  },
};

const delquota: ZkCliCommand = {
  name: 'delquota',
  usage: '[-n|-b|-N|-B] path',
  flags: Object.keys(KEYS),
  isExclusive: true,
  async run({ operands: [path = ''], options }, ports) {
    const client = await ports.client(limitsPath(path));
    if ((await client.exists(limitsPath(path))) === null) {
      return ports.out(`Quota does not exist for ${path}`);
    }
    const [letter] = options.keys();
    if (letter !== undefined) {
      const limits = await readTrack(client, limitsPath(path));
      await client.setData(limitsPath(path), withLimit(limits, `${KEYS[letter]}=-1`).toBytes());
      return;
    }
    let folder = QUOTA_PATH + path;
    for (const name of await client.getChildren(folder)) await client.delete(`${folder}/${name}`);
    while (folder !== QUOTA_PATH && (await client.getChildren(folder)).length === 0) {
      await client.delete(folder);
      folder = parentPath(folder);
    }
  },
};

export const QUOTA_COMMANDS: readonly ZkCliCommand[] = [setquota, listquota, delquota];

/** @param limit as in `count=10` */
async function writeQuota(path: string, limit: string, ports: ZkCliPorts): Promise<void> {
  const client = await ports.client(path);
  if ((await client.exists(path)) === null) throw new ZkCliError(`${path} does not exist.`);
  await checkNotNested(path, ports);
  const folder = QUOTA_PATH + path;
  if ((await client.exists(folder)) === null) {
    await client.create(folder, null, { parents: true }).catch(nullIf(ErrorCode.NODEEXISTS));
  }
  const isNew = (await client.exists(limitsPath(path))) === null;
  const limits = withLimit(isNew ? NO_LIMITS : await readTrack(client, limitsPath(path)), limit);
  if (isNew) {
    await client.create(limitsPath(path), limits.toBytes());
    await client.create(statsPath(path), 'count=0,bytes=0');
  }
  const usage = await readTrack(client, statsPath(path));
  for (const [what, hard] of [
    ['count', limits.countHardLimit],
    ['bytes', limits.byteHardLimit],
  ] as const) {
    if (![limits[what], hard].some((it) => it > -1 && it < usage[what])) continue;
    ports.out(
      `[Warning]: the ${what} quota you create is less than the existing ${what}:${usage[what]}`,
    );
  }
  if (!isNew) await client.setData(limitsPath(path), limits.toBytes());
}

/** @throws ZkCliError if a descendant or an ancestor has a quota */
async function checkNotNested(path: string, ports: ZkCliPorts): Promise<void> {
  const refuse = (kin: string, other: string): never => {
    throw new ZkCliError(`${path} has a ${kin} ${other} which has a quota`);
  };
  const check = async (paths: readonly string[]): Promise<void> => {
    const found = paths.find((it) => it.endsWith(`/${LIMITS_NODE}`) && it !== limitsPath(path));
    if (found !== undefined) refuse('child', parentPath(found).slice(QUOTA_PATH.length));
  };
  await visitSubtree(QUOTA_PATH + path, { isWatched: false }, check, ports).catch(
    nullIf(ErrorCode.NONODE),
  );
  const client = await ports.client(path);
  for (let end = path.indexOf('/', 1); end > 0; end = path.indexOf('/', end + 1)) {
    const ancestor = path.slice(0, end);
    if ((await client.exists(limitsPath(ancestor))) !== null) refuse('parent', ancestor);
  }
}

async function readTrack(client: OkapiClient, path: string): Promise<StatsTrack> {
  return new StatsTrack((await client.getData(path)).data);
}

function withLimit(limits: StatsTrack | string, limit: string): StatsTrack {
  return new StatsTrack(Buffer.from(`${limits};${limit}`));
}
