import { isEphemeralNode } from '../../client/node-stat.ts';
import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { isBelow, parentPath } from '../../protocol/path.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { movedPath, type SourceNode } from '../../znodes/transfer/export-reader.ts';
import { equalAcls, isMaskedAcl, maskedAcl } from '../../znodes/tree/acls.ts';
import { isInterimAcl, permitsAll } from '../../znodes/write/interim-acl.ts';
import type { Arguments } from '../command/arguments.ts';
import type { CommandOption } from '../command/command.ts';
import type { Environment } from '../command/environment.ts';
import { CommandError } from '../command/exit.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';
import { toCountText, toPlural } from '../tool/text-table.ts';
import { lineText } from '../tool/value-text.ts';
import { missingParents } from './missing-parents.ts';
import {
  IN_FLIGHT,
  isTooLongToCreate,
  MAX_MULTI_BYTES,
  type NodeWrite,
  NodeWriter,
  SHORT_MULTI_BYTES,
  writeBytes,
} from './node-writer.ts';
import { isReserved } from './subtree.ts';

export type CopyJob = {
  /** Yields the subtree `from`, each znode followed by its descendants. Is called for each pass. */
  readonly read: () => AsyncIterable<SourceNode>;
  readonly from: string;
  readonly to: string;
  /** The session of the destination, and its connect string. */
  readonly client: OkapiClient;
  readonly connectString: string | null;
  readonly createsParents: boolean;
  /** Whether the source is deleted afterwards, so that no znode may be left out. */
  readonly isMove: boolean;
};

/** What the options {@link COPY_OPTIONS} say. */
export type CopyRules = {
  readonly existing: 'refuse' | 'overwrite' | 'skip';
  /** Replaces the ACLs of the source; null keeps them. */
  readonly acl: readonly ACL[] | null;
  /** Limit of a multi. */
  readonly maxBytes: number;
  readonly isDryRun: boolean;
  readonly isJson: boolean;
};

/** Numbers of znodes. */
export type CopyCounts = Record<'created' | 'overwritten' | 'unchanged' | 'skipped', number>;

export const OVERWRITE_OPTION: CommandOption = {
  name: 'overwrite',
  value: null,
  describe: 'replace data and ACL of znodes that exist and differ',
};

export const DRY_RUN_OPTION: CommandOption = {
  name: 'dry-run',
  value: null,
  describe: 'print what would be written, and change nothing',
};

export const NEW_ACL_OPTION: CommandOption = {
  name: 'acl',
  value: 'acl',
  describe: `give all znodes this ACL instead of their own, ${ACL_FORM}`,
};

export const MAX_BYTES_OPTION: CommandOption = {
  name: 'max-bytes',
  value: 'bytes',
  isCount: true,
  describe: 'limit of a multi, for servers with a jute.maxbuffer below the default',
};

export const COPY_OPTIONS: readonly CommandOption[] = [
  OVERWRITE_OPTION,
  {
    name: 'skip-existing',
    value: null,
    conflicts: 'overwrite',
    describe: 'leave znodes that exist and differ as they are',
  },
  NEW_ACL_OPTION,
  DRY_RUN_OPTION,
  MAX_BYTES_OPTION,
];

/** @throws InvocationError */
export function copyRules(args: Arguments): CopyRules {
  const acl = args.text('acl');
  const otherwise = args.flag('skip-existing') ? 'skip' : 'refuse';
  return {
    existing: args.flag('overwrite') ? 'overwrite' : otherwise,
    acl: acl === null ? null : parseAcl(acl),
    maxBytes: Math.min(args.count('max-bytes') ?? MAX_MULTI_BYTES, MAX_MULTI_BYTES),
    isDryRun: args.flag('dry-run'),
    isJson: args.flag('json'),
  };
}

/** Why a znode is not written, and what the user can do. */
const OBSTACLES = {
  differs: 'the destination has other data or another ACL; add --overwrite or --skip-existing',
  unreadable: 'the destination exists and may not be read; log in with the right to read it',
  masked:
    'the ACL has a masked hash (digest:user:x), because it was read without the permission a; read it as an administrator, or give a new ACL with --acl',
  ephemeral: 'ephemeral znodes belong to their sessions',
  occupied: 'the destination is ephemeral, and ends with its session; wait for that',
  reserved: '/zookeeper belongs to the server',
  tooLong: 'path, data and ACL exceed 1 MiB, the limit of a request; shorten the data',
  kept: 'the destination has other data or another ACL',
} as const;
type Obstacle = keyof typeof OBSTACLES;

type Step =
  | { readonly kind: 'write'; readonly write: NodeWrite }
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'skip' | 'refuse'; readonly why: Obstacle; readonly path: string };

/** A znode with its path at the destination. */
type Wanted = SourceNode & { readonly sourcePath: string; readonly hasChildren: boolean };

/** Number of paths that a message names for each obstacle. */
const NAMED_COUNT = 10;
/** Znodes by which a source can grow between the passes, besides doubling. */
const MAX_GROWTH_COUNT = 10_000;
/** Data that is held while the destination is read. */
const CHUNK_BYTES = 4 << 20;

/**
 * Copies a subtree in bounded memory. A first pass compares it with the destination and writes
 * nothing. Znodes that are equal stay untouched, so a copy can be repeated.
 */
export class TreeCopy {
  readonly #job: CopyJob;
  readonly #rules: CopyRules;
  readonly #ports: Pick<Environment, 'out' | 'progress'>;
  #totalCount = 0;
  #totalBytes = 0;

  constructor(job: CopyJob, rules: CopyRules, ports: Pick<Environment, 'out' | 'progress'>) {
    this.#job = job;
    this.#rules = rules;
    this.#ports = ports;
  }

  /** Whether the writes that `check` has found, and further bytes, fit into one multi. */
  fitsOneMulti(furtherBytes: number): boolean {
    return this.#totalBytes + furtherBytes <= this.#rules.maxBytes;
  }

  /**
   * Makes the first pass, and names the znodes that are skipped. A dry run prints the writes.
   *
   * @throws CommandError that names the znodes which prevent the copy
   */
  async check(): Promise<CopyCounts> {
    const { out, progress } = this.#ports;
    const counts = noCounts();
    const found = { skip: new Findings(), refuse: new Findings() };
    await this.#job.client.sync('/');
    progress.begin('comparing', null, 'znodes');
    for await (const step of this.#steps()) {
      progress.advance(++this.#totalCount);
      counts[counterOf(step)]++;
      if (step.kind === 'unchanged') continue;
      if (step.kind !== 'write') {
        found[step.kind].add(step.why, step.path);
        continue;
      }
      this.#totalBytes += writeBytes(step.write);
      if (!this.#rules.isDryRun) continue;
      const { kind, path } = step.write;
      const action = kind === 'create' ? kind : 'overwrite';
      if (this.#rules.isJson) out.json({ action, path });
      else out.line(`${action} ${lineText(path)}`);
      await out.drained();
    }
    progress.end();
    const refusals = found.refuse.texts('cannot write', this.#job);
    if (refusals.length > 0) throw new CommandError(`${refusals.join('\n')}\nNothing was changed.`);
    for (const text of found.skip.texts('skipping', this.#job)) out.error(text);
    return counts;
  }

  /**
   * Makes the second pass.
   *
   * @param last returns further writes at the end; part of the same multi if {@link fitsOneMulti}
   * @throws CommandError
   */
  async write(last?: () => Promise<readonly NodeWrite[]>): Promise<CopyCounts> {
    const { progress } = this.#ports;
    const counts = noCounts();
    let doneCount = 0;
    let writtenCount = 0;
    const { maxBytes } = this.#rules;
    const writer = new NodeWriter(this.#job.client, {
      maxBytes: this.fitsOneMulti(0) ? maxBytes : Math.min(maxBytes, SHORT_MULTI_BYTES),
      onWritten: ({ length }) => {
        writtenCount += length;
      },
    });
    progress.begin('writing', this.#totalCount, 'znodes');
    try {
      for await (const step of this.#steps()) {
        progress.advance(++doneCount);
        // A chroot can hide that the destination lies in the source.
        if (doneCount > 2 * this.#totalCount + MAX_GROWTH_COUNT) {
          throw new CommandError(
            'the source keeps growing; check that the destination is not in it',
          );
        }
        counts[counterOf(step)]++;
        if (step.kind === 'write') await writer.add(step.write);
        if (step.kind === 'refuse') {
          throw new CommandError(`cannot write ${lineText(step.path)}: ${OBSTACLES[step.why]}`);
        }
      }
      for (const write of (await last?.()) ?? []) await writer.add(write);
      await writer.end();
    } catch (error) {
      if (!isZkError(error) && !(error instanceof CommandError)) throw error;
      const isUnknown = [ErrorCode.CONNECTIONLOSS, ErrorCode.REQUESTTIMEOUT].some((code) =>
        isZkError(error, code),
      );
      if (writtenCount === 0 && !isUnknown) throw error;
      const again = this.#job.isMove ? 'with --overwrite' : 'again';
      // A server closes the connection at a request that is too long.
      const hint = isZkError(error, ErrorCode.CONNECTIONLOSS)
        ? ' (if this recurs, set --max-bytes below jute.maxbuffer)'
        : '';
      throw new CommandError(
        `${error.message}; the copy has stopped after ${toPlural(writtenCount, 'znode')}; to continue, run the command ${again}${hint}`,
      );
    }
    progress.end();
    return counts;
  }

  /** Prints the result. @param verb as in `copied` */
  report(verb: string, counts: CopyCounts): void {
    const { from, to } = this.#job;
    const { isDryRun, isJson } = this.#rules;
    const parts = Object.entries(counts)
      .filter(([name, count]) => count > 0 || name === 'created')
      .map(([name, count]) => `${toCountText(count)} ${name}`);
    const what = `${isDryRun ? `dry run, would have ${verb}` : verb} ${lineText(from)}`;
    if (isJson) this.#ports.out.json({ from, to, ...counts, dryRun: isDryRun });
    else
      this.#ports.out.line(
        `${what}${from === to ? '' : ` to ${lineText(to)}`}: ${parts.join(', ')}`,
      );
  }

  async *#steps(): AsyncGenerator<Step> {
    const { client, to, createsParents } = this.#job;
    for (const path of await missingParents(client, to)) {
      if (!createsParents) {
        throw new CommandError(
          `cannot write ${lineText(to)}: ${lineText(path)} does not exist; -p creates the missing parents`,
        );
      }
      const acl = this.#rules.acl ?? OPEN_ACL_UNSAFE;
      yield { kind: 'write', write: { kind: 'create', path, data: null, acl, hasChildren: true } };
    }
    // The descendants of a missing znode are missing, too, and need no request.
    let missing: string | null = null;
    for await (const chunk of this.#chunks()) {
      const known: string | null = missing;
      const steps: Step[] = await Promise.all(
        chunk.map((node) => this.#stepFor(node, known !== null && isBelow(node.path, known))),
      );
      for (const step of steps) {
        const created = step.kind === 'write' && step.write.kind === 'create' ? step.write : null;
        if (created && (missing === null || !isBelow(created.path, missing)))
          missing = created.path;
        yield step;
      }
    }
  }

  async *#chunks(): AsyncGenerator<readonly Wanted[]> {
    let chunk: Wanted[] = [];
    let bytes = 0;
    let previous: SourceNode | null = null;
    const add = (node: SourceNode, hasChildren: boolean): void => {
      const path = movedPath(node.path, this.#job);
      const acl = this.#rules.acl ?? node.acl;
      chunk.push({ ...node, path, acl, sourcePath: node.path, hasChildren });
      bytes += node.data?.length ?? 0;
    };
    for await (const node of this.#job.read()) {
      if (previous !== null) add(previous, parentPath(node.path) === previous.path);
      previous = node;
      if (chunk.length < IN_FLIGHT && bytes < CHUNK_BYTES) continue;
      yield chunk;
      chunk = [];
      bytes = 0;
    }
    if (previous !== null) add(previous, false);
    yield chunk;
  }

  async #stepFor(node: Wanted, isMissing: boolean): Promise<Step> {
    const { path, sourcePath, data, acl, hasChildren } = node;
    const { client, isMove } = this.#job;
    const { existing } = this.#rules;
    const omit = isMove ? 'refuse' : 'skip';
    if (isReserved(path, this.#job)) return { kind: omit, why: 'reserved', path };
    if (node.isEphemeral) return { kind: omit, why: 'ephemeral', path: sourcePath };
    if (isMaskedAcl(acl)) return { kind: 'refuse', why: 'masked', path: sourcePath };
    const create = { kind: 'create', path, data, acl, hasChildren } as const;
    if (isTooLongToCreate(create)) return { kind: 'refuse', why: 'tooLong', path: sourcePath };
    if (isMissing) return { kind: 'write', write: create };
    const [read, listed] = await Promise.all([
      client.getData(path).catch(absence),
      client.getACL(path).catch(absence),
    ]);
    if (read === 'missing' || listed === 'missing') return { kind: 'write', write: create };
    const unreadable = {
      kind: existing === 'overwrite' ? 'refuse' : omit,
      why: 'unreadable',
      path,
    } as const;
    if (listed === 'denied') return unreadable;
    const { stat } = listed;
    if (isEphemeralNode(stat) && existing !== 'skip')
      return { kind: 'refuse', why: 'occupied', path };
    const hasData = read !== 'denied' && isSameData(read.data, data);
    const hasAcl = equalAcls(listed.acl, isMaskedAcl(listed.acl) ? maskedAcl(acl) : acl);
    if (hasData && hasAcl) return { kind: 'unchanged' };
    const update = { kind: 'update', path, version: stat.version, hasChildren } as const;
    const aclChange = { acl: { from: listed.acl, to: acl, aversion: stat.aversion } };
    if (existing === 'overwrite') {
      return {
        kind: 'write',
        write: { ...update, ...(hasData ? {} : { data }), ...(hasAcl ? {} : aclChange) },
      };
    }
    const isAsCreated = stat.version === 0 && stat.aversion === 0 && (hasData || read === 'denied');
    const canBeInterim = isAsCreated && hasChildren && !permitsAll(acl, Permission.CREATE);
    if (canBeInterim && isInterimAcl(listed.acl, acl)) {
      return { kind: 'write', write: { ...update, ...aclChange, hasChildren: false } };
    }
    if (read === 'denied') return unreadable;
    return existing === 'skip'
      ? { kind: 'skip', why: 'kept', path }
      : { kind: 'refuse', why: 'differs', path };
  }
}

/** The number of znodes for each obstacle, and the first paths. */
class Findings {
  readonly #found = new Map<Obstacle, { count: number; readonly paths: string[] }>();

  add(why: Obstacle, path: string): void {
    const entry = this.#found.get(why) ?? { count: 0, paths: [] };
    this.#found.set(why, entry);
    if (entry.count++ < NAMED_COUNT) entry.paths.push(path);
  }

  texts(verb: string, { isMove }: CopyJob): string[] {
    return [...this.#found].map(([why, { count, paths }]) => {
      const more = count > paths.length ? [`and ${toCountText(count - paths.length)} more`] : [];
      const remedy = isMove && why === 'ephemeral' ? '; stop their clients, or use cp' : '';
      const head = `${verb} ${toPlural(count, 'znode')}: ${OBSTACLES[why]}${remedy}`;
      return [head, ...paths.map(lineText), ...more].join('\n  ');
    });
  }
}

function noCounts(): CopyCounts {
  return { created: 0, overwritten: 0, unchanged: 0, skipped: 0 };
}

function counterOf(step: Step): keyof CopyCounts {
  if (step.kind === 'write') return step.write.kind === 'create' ? 'created' : 'overwritten';
  return step.kind === 'unchanged' ? 'unchanged' : 'skipped';
}

function absence(error: unknown): 'missing' | 'denied' {
  if (isZkError(error, ErrorCode.NONODE)) return 'missing';
  if (isZkError(error, ErrorCode.NOAUTH)) return 'denied';
  throw error;
}

function isSameData(a: Uint8Array | null, b: Uint8Array | null): boolean {
  return a === null || b === null ? a === b : Buffer.compare(a, b) === 0;
}
