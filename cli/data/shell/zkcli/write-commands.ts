/** The commands of zkCli that change znodes. */

import { isZkError, ZkError } from '../../../../client/zk-error.ts';
import { fromLetters } from '../../../../lib/text/permission-letters.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ACL } from '../../../../protocol/generated/data.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { listByLevel, visitSubtree } from './subtree.ts';
import { intOrCrash, type ParsedLine, parseInteger, pathProblem } from './syntax.ts';
import { printStat, type ZkCliCommand, type ZkCliPorts } from './zkcli-command.ts';
import { keeperText, ZkCliCrash, ZkCliError } from './zkcli-error.ts';

const MAX_TTL_MS = 2 ** 40 - 1;

const create: ZkCliCommand = {
  name: 'create',
  usage: '[-s] [-e] [-c] [-t ttl] path [data] [acl]',
  flags: ['s', 'e', 'c'],
  values: ['t'],
  async run({ operands: [path = '', data, aclText], options }, ports) {
    const kind = createKind(options);
    const acl = aclText === undefined ? OPEN_ACL_UNSAFE : parseAcl(aclText, ports);
    // The number of a sequential znode can be its whole name.
    const problem = pathProblem(options.has('s') ? `${path}1` : path);
    if (problem !== null) throw new ZkCliError(problem);
    try {
      checkNotEmpty(acl);
      const client = await ports.client(null).catch((error: unknown) => {
        throw isZkError(error)
          ? new ZkError({ code: error.code, path, operation: 'create' })
          : error;
      });
      ports.error(`Created ${await client.create(path, data ?? null, { ...kind, acl })}`);
      if (options.has('e')) ports.memory.hasCreatedEphemeral = true;
    } catch (error) {
      if (isZkError(error, ErrorCode.INVALIDACL)) {
        ports.error(keeperText(acl.length === 0 ? { code: error.code, path: null } : error));
      } else if (isZkError(error, ErrorCode.EPHEMERALONLOCALSESSION)) {
        ports.error('Unable to create ephemeral node on a local session');
      }
      throw error;
    }
  },
};

const set: ZkCliCommand = {
  name: 'set',
  usage: 'path data [-s] [-v version] [-b]',
  optionHelp: [
    ' -b         Supply data in base64 format',
    ' -s         Print znode stats additionally',
    ' -v <arg>   Set with an expected version',
  ],
  flags: ['s', 'b'],
  values: ['v'],
  minOperands: 2,
  async run({ operands: [path = '', text = ''], options }, ports) {
    const data = options.has('b') ? fromBase64(text) : text;
    const version = intOrCrash(options.get('v') ?? '-1');
    const stat = await (await ports.client(path)).setData(path, data, version);
    if (options.has('s')) printStat(stat, ports);
  },
};

const deleteOne: ZkCliCommand = {
  name: 'delete',
  usage: '[-v version] path',
  values: ['v'],
  async run({ operands: [path = '', ignored], options }, ports) {
    // zkCli 3.10 ignores the version of the deprecated form.
    if (ignored !== undefined) {
      ports.error(
        "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.",
      );
    }
    const version = intOrCrash(options.get('v') ?? '-1');
    await (await ports.client(path)).delete(path, version);
  },
};

const deleteall: ZkCliCommand = {
  name: 'deleteall',
  usage: 'path [-b batch size]',
  values: ['b'],
  async run({ operands: [root = ''], options }, ports) {
    const size = Number(parseInteger(options.get('b') ?? '1000', 32) ?? Number.NaN);
    if (Number.isNaN(size)) throw new ZkCliError('-b argument must be an int value');
    const paths = (await listByLevel(root, ports)).reverse();
    if (size <= 0) {
      for (const path of paths) await (await ports.client(path)).delete(path);
      return;
    }
    try {
      for (let at = 0; at < paths.length; at += size) {
        const batch = (await ports.client(root)).transaction();
        for (const path of paths.slice(at, at + size)) batch.delete(path);
        await batch.commit();
      }
    } catch (error) {
      if (!isZkError(error)) throw error;
      // The exit code of zkCli is 0 nevertheless.
      ports.error('Failed to delete some node(s) in the subtree!');
    }
  },
};

const setAcl: ZkCliCommand = {
  name: 'setAcl',
  usage: '[-s] [-v version] [-R] path acl',
  flags: ['s', 'R'],
  values: ['v'],
  minOperands: 2,
  async run({ operands: [root = '', aclText = ''], options }, ports) {
    const acl = parseAcl(aclText, ports);
    const version = intOrCrash(options.get('v') ?? '-1');
    if (!options.has('R')) {
      const client = await ports.client(root);
      checkNotEmpty(acl);
      const stat = await client.setACL(root, acl, version);
      if (options.has('s')) printStat(stat, ports);
      return;
    }
    const change = async (paths: readonly string[]): Promise<void> => {
      for (const path of paths) {
        try {
          checkNotEmpty(acl);
          await (await ports.client(path)).setACL(path, acl, version);
        } catch (error) {
          if (!isZkError(error)) throw error;
          // deviates: zkCli prints no line feed between these messages.
          ports.out(keeperText(acl.length === 0 ? { code: error.code, path: null } : error));
        }
      }
    };
    await visitSubtree(root, { isWatched: false }, change, ports);
  },
};

export const WRITE_COMMANDS: readonly ZkCliCommand[] = [create, set, deleteOne, deleteall, setAcl];

/** @throws ZkCliError */
function createKind(options: ParsedLine['options']): { mode: CreateMode; ttlMs?: number } {
  const [isSequential, isEphemeral, isContainer] = ['s', 'e', 'c'].map((it) => options.has(it));
  if (isContainer && (isEphemeral || isSequential)) {
    throw new ZkCliError(
      '-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.',
    );
  }
  const ttl = options.get('t');
  if (ttl === undefined) {
    if (isContainer) return { mode: CreateMode.CONTAINER };
    const kind = isEphemeral ? 'EPHEMERAL' : 'PERSISTENT';
    return { mode: CreateMode[isSequential ? (`${kind}_SEQUENTIAL` as const) : kind] };
  }
  const ttlMs = parseInteger(ttl, 64);
  if (ttlMs === null) throw new ZkCliError('-t argument must be a long value');
  if (isEphemeral || isContainer) {
    const kind = isEphemeral ? 'Ephemeral' : 'Container';
    throw new ZkCliError(`TTLs cannot be used with ${kind} znodes`);
  }
  if (ttlMs <= 0 || ttlMs > MAX_TTL_MS) {
    throw new ZkCliError(`ttl must be positive and cannot be larger than: ${MAX_TTL_MS}`);
  }
  const mode = isSequential ? 'PERSISTENT_SEQUENTIAL_WITH_TTL' : 'PERSISTENT_WITH_TTL';
  return { mode: CreateMode[mode], ttlMs: Number(ttlMs) };
}

/** Reads an ACL as zkCli does, which reports invalid entries and letters, and uses the rest. */
function parseAcl(text: string, { error }: ZkCliPorts): readonly ACL[] {
  const entries = text.split(',');
  while (text !== '' && entries.at(-1) === '') entries.pop();
  return entries.flatMap((entry) => {
    const [, scheme, id = '', letters = ''] = /^([^:]*):(.*):([^:]*)$/s.exec(entry) ?? [];
    if (scheme === undefined) {
      error(`${entry} does not have the form scheme:id:perm`);
      return [];
    }
    for (const letter of letters) {
      if (fromLetters(letter) === 0) error(`Unknown perm type: ${letter}`);
    }
    return [{ perms: fromLetters(letters), id: { scheme, id } }];
  });
}

/** Refuses an empty ACL as Apache's client does, whose exception has no path. @throws ZkError */
function checkNotEmpty(acl: readonly ACL[]): void {
  if (acl.length > 0) return;
  throw new ZkError({ code: ErrorCode.INVALIDACL, path: 'null', operation: 'setACL' });
}

/** Decodes base64. Node.js would skip invalid characters. @throws ZkCliCrash */
function fromBase64(text: string): Buffer {
  const [, digits, padding = ''] = /^([A-Za-z0-9+/]*)(={0,2})$/.exec(text) ?? [];
  const rest = (digits?.length ?? 1) % 4;
  if (rest !== 1 && (padding === '' || rest + padding.length === 4)) {
    return Buffer.from(text, 'base64');
  }
  throw new ZkCliCrash('java.lang.IllegalArgumentException: Illegal base64 data');
}
