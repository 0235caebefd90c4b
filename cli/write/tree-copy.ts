import type { OkapiClient } from '../../client/okapi-client.ts';
import { isZkError } from '../../client/zk-error.ts';
import { ErrorCode } from '../../protocol/error-code.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { CopyJob, CopyObstacle, CopyStep } from '../../znodes/transfer/copy-steps.ts';
import { copySteps } from '../../znodes/transfer/copy-steps.ts';
import { Findings } from '../../znodes/tree/findings.ts';
import { missingParents } from '../../znodes/tree/present-nodes.ts';
import { MAX_MULTI_BYTES } from '../../znodes/write/multis.ts';
import type { NodeChange } from '../../znodes/write/node-change.ts';
import { changeBytes } from '../../znodes/write/node-change.ts';
import type { WriterTally } from '../../znodes/write/node-writer.ts';
import { NodeWriter } from '../../znodes/write/node-writer.ts';
import type { Arguments } from '../command/arguments.ts';
import type { CommandOption } from '../command/command.ts';
import type { Environment } from '../command/environment.ts';
import { CommandError } from '../command/exit.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';
import { ClientTree } from '../node/client-tree.ts';
import { requestOn } from '../node/read-tree.ts';
import { toCountText, toPlural } from '../tool/text-table.ts';
import { lineText } from '../tool/value-text.ts';
import { chrootOf } from './subtree.ts';

export type CopyOrder = Pick<CopyJob, 'read' | 'from' | 'to' | 'isMove'> & {
  /** The session of the destination, and its connect string. */
  readonly client: OkapiClient;
  readonly connectString: string | null;
  readonly createsParents: boolean;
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

/** Number of paths that a message names for each obstacle. */
const NAMED_COUNT = 10;
/** Znodes by which a source can grow between the passes, besides doubling. */
const MAX_GROWTH_COUNT = 10_000;

/**
 * Copies a subtree in bounded memory. A first pass compares it with the destination and writes
 * nothing. Znodes that are equal stay untouched, so a copy can be repeated.
 */
export class TreeCopy {
  readonly #job: CopyOrder;
  readonly #rules: CopyRules;
  readonly #ports: Pick<Environment, 'out' | 'progress'>;
  #totalCount = 0;
  #totalBytes = 0;

  constructor(job: CopyOrder, rules: CopyRules, ports: Pick<Environment, 'out' | 'progress'>) {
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
    const found = {
      skipped: new Findings<CopyObstacle>(NAMED_COUNT),
      refused: new Findings<CopyObstacle>(NAMED_COUNT),
    };
    await this.#job.client.sync('/');
    progress.begin('comparing', null, 'znodes');
    for await (const step of this.#steps()) {
      progress.advance(++this.#totalCount);
      const { outcome, why, change } = step;
      if (outcome !== 'refused') counts[outcome]++;
      if (outcome === 'skipped' || outcome === 'refused') found[outcome].add(why!, step.path);
      if (change === undefined) continue;
      this.#totalBytes += changeBytes(change);
      if (!this.#rules.isDryRun) continue;
      const { kind, path } = change;
      const action = kind === 'create' ? kind : 'overwrite';
      if (this.#rules.isJson) out.json({ action, path });
      else out.line(`${action} ${lineText(path)}`);
      await out.drained();
    }
    progress.end();
    const refusals = textsOf(found.refused, 'cannot write', this.#job);
    if (refusals.length > 0) throw new CommandError(`${refusals.join('\n')}\nNothing was changed.`);
    for (const text of textsOf(found.skipped, 'skipping', this.#job)) out.error(text);
    return counts;
  }

  /**
   * Makes the second pass.
   *
   * @param last returns further writes at the end; part of the same multi if {@link fitsOneMulti}
   * @throws CommandError
   */
  async write(last?: () => Promise<readonly NodeChange[]>): Promise<CopyCounts> {
    const { progress } = this.#ports;
    const counts = noCounts();
    let doneCount = 0;
    let writtenCount = 0;
    const { maxBytes } = this.#rules;
    const tree = ClientTree.of(this.#job.client);
    const onStep = ({ znodes }: WriterTally): void => {
      writtenCount = znodes;
    };
    progress.begin('writing', this.#totalCount, 'znodes');
    try {
      await tree.write(async (session) => {
        const writer = new NodeWriter(tree, session, { maxBytes, onStep });
        for await (const step of this.#steps()) {
          progress.advance(++doneCount);
          // A chroot can hide that the destination lies in the source.
          if (doneCount > 2 * this.#totalCount + MAX_GROWTH_COUNT) {
            throw new CommandError(
              'the source keeps growing; check that the destination is not in it',
            );
          }
          if (step.outcome === 'refused') {
            throw new CommandError(`cannot write ${lineText(step.path)}: ${OBSTACLES[step.why!]}`);
          }
          counts[step.outcome]++;
          if (step.change !== undefined) await writer.add(step.change);
        }
        for (const write of (await last?.()) ?? []) await writer.add(write);
        await writer.end();
      });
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

  async *#steps(): AsyncGenerator<CopyStep> {
    const { client, to, createsParents } = this.#job;
    const tree = ClientTree.of(client);
    const [missing] = createsParents ? [] : await missingParents(tree, to);
    if (missing !== undefined) {
      throw new CommandError(
        `cannot write ${lineText(to)}: ${lineText(missing)} does not exist; -p creates the missing parents`,
      );
    }
    const job = { ...this.#job, ...this.#rules, chroot: chrootOf(this.#job), isDataOnly: false };
    for await (const steps of copySteps(requestOn(tree), job)) yield* steps;
  }
}

function textsOf(found: Findings<CopyObstacle>, verb: string, { isMove }: CopyOrder): string[] {
  return found.all.map(({ reason, count, named }) => {
    const more = count > named.length ? [`and ${toCountText(count - named.length)} more`] : [];
    const remedy = isMove && reason === 'ephemeral' ? '; stop their clients, or use cp' : '';
    const head = `${verb} ${toPlural(count, 'znode')}: ${OBSTACLES[reason]}${remedy}`;
    return [head, ...named.map(lineText), ...more].join('\n  ');
  });
}

function noCounts(): CopyCounts {
  return { created: 0, overwritten: 0, unchanged: 0, skipped: 0 };
}
