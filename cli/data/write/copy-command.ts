/** The options and messages that `cp`, `mv` and `import` share. */

import { isZkError } from '../../../client/zk-error.ts';
import { ACL_COMMAND_REMEDY } from '../../../lib/text/acl-remedy.ts';
import { toCountText, toPlural } from '../../../lib/text/quantities.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import type { CopyJob, CopyObstacle, CopyStep } from '../../../subtree/transfer/copy-steps.ts';
import type { CopyOptions, CopyResult } from '../../../subtree/transfer/tree-copy.ts';
import { OTHER_KIND, TreeCopy } from '../../../subtree/transfer/tree-copy.ts';
import type { Finding } from '../../../subtree/tree/findings.ts';
import { missingParents } from '../../../subtree/tree/present-nodes.ts';
import type { TreePort } from '../../../subtree/tree/tree-port.ts';
import { MAX_MULTI_BYTES } from '../../../subtree/write/multis.ts';
import { BEHIND_REASONS } from '../../../subtree/write/raising.ts';
import type { JsonArguments, Options, Values } from '../../command/command.ts';
import type { Environment } from '../../command/environment.ts';
import { CommandError } from '../../command/exit.ts';
import { PARTIAL_OPTION } from '../../command/question.ts';
import { chrootOf } from '../../connect/chroot.ts';
import { lineText } from '../../output/value-text.ts';
import { ACL_FORM, parseAcl } from '../node/acl-operand.ts';
import { requestOn } from '../node/read-tree.ts';

export type CopyOrder = Pick<CopyJob, 'read' | 'lastZxid' | 'from' | 'to' | 'isMove'> &
  Pick<CopyOptions, 'originals'> & {
    /** Returns sentences about the source, after it was read. */
    readonly notes: () => Promise<readonly string[]> | readonly string[];
    /** The destination, and its connect string. */
    readonly tree: TreePort;
    readonly connectString: string | null;
    readonly createsParents: boolean;
  };

/** What the options {@link COPY_OPTIONS} say. */
export type CopyRules = Pick<CopyJob, 'existing' | 'acl' | 'keepsKinds'> & {
  /** Limit of a multi. */
  readonly maxBytes: number;
  readonly needsCounters: boolean;
  readonly acceptsPart: boolean;
  readonly isDryRun: boolean;
  readonly isJson: boolean;
};

export const OVERWRITE_OPTION = {
  overwrite: {
    describe:
      'replace the data and ACL of existing znodes that differ; only with --acl does that open one to everybody',
  },
} as const satisfies Options;

export const MAX_BYTES_OPTION = {
  'max-bytes': {
    value: 'bytes',
    isCount: true,
    describe: 'maximum size of a multi, for servers with a jute.maxbuffer below the default',
  },
} as const satisfies Options;

export const WITHOUT_COUNTERS_OPTION = {
  'without-counters': {
    describe: 'continue even if sequence numbers and versions cannot be preserved',
  },
} as const satisfies Options;

/** The options of `cp`, `mv` and `import`, besides those about existing znodes. */
export const WRITE_OPTIONS = {
  acl: {
    value: 'acl',
    describe: `give all znodes this ACL instead of their own, ${ACL_FORM}; with parent, new znodes take their parent’s, and existing ones keep theirs`,
  },
  ...WITHOUT_COUNTERS_OPTION,
  persistent: { describe: 'convert container and TTL znodes to persistent znodes' },
  ...PARTIAL_OPTION,
  'dry-run': { describe: 'print what would be written without changing anything' },
  ...MAX_BYTES_OPTION,
} as const satisfies Options;

/** What a command says after it has named znodes whose counters it cannot keep. */
export const COUNTERS_REMEDY: string =
  '--without-counters continues anyway; their sequential numbers and versions are then reused, and an application such as ClickHouse loses data';

export const COPY_OPTIONS = {
  ...OVERWRITE_OPTION,
  'skip-existing': { conflicts: 'overwrite', describe: 'skip existing znodes that differ' },
  ...WRITE_OPTIONS,
} as const satisfies Options;

/** @throws InvocationError */
export function copyRules(args: Values<typeof COPY_OPTIONS> & JsonArguments): CopyRules {
  const acl = args.acl;
  const otherwise = args['skip-existing'] ? 'skip' : 'refuse';
  return {
    existing: args.overwrite ? 'overwrite' : otherwise,
    acl: acl === null ? 'source' : acl === 'parent' ? acl : parseAcl(acl),
    maxBytes: Math.min(args['max-bytes'] ?? MAX_MULTI_BYTES, MAX_MULTI_BYTES),
    keepsKinds: !args.persistent,
    needsCounters: !args['without-counters'],
    acceptsPart: args.partial,
    isDryRun: args['dry-run'],
    isJson: args.json,
  };
}

/** Why a znode is not written, and what the user can do. */
const OBSTACLES: Readonly<Record<CopyObstacle, string>> = {
  differs: 'the destination has other data or another ACL; add --overwrite or --skip-existing',
  unreadable: `the destination exists and may not be read; ${ACL_COMMAND_REMEDY}`,
  masked:
    'the ACL has a masked hash (digest:user:x), because it was read without the permission a; read it as an administrator, or give a new ACL with --acl',
  ephemeral: 'ephemeral znodes belong to their sessions',
  occupied: 'the destination is ephemeral, and ends with its session; wait for that',
  reserved: '/zookeeper belongs to the server',
  tooLong: 'path, data and ACL exceed 1 MiB, the limit of a request; shorten the data',
  kept: 'the destination has other data or another ACL',
  keeper: '/keeper belongs to ClickHouse Keeper',
  ownKeeper:
    'the destination has a /keeper of its own, for ClickHouse; copy these znodes to another path',
  noTtl:
    'it has a TTL, which the destination lacks; set extendedTypesEnabled=true there, or add --persistent',
};

/** Number of paths that a message names for each reason. */
const NAMED_COUNT = 10;

/** Runs a {@link TreeCopy} for a command. */
export class CopyCommand {
  readonly #order: CopyOrder;
  readonly #rules: CopyRules;
  readonly #ports: Pick<Environment, 'out' | 'progress'>;
  readonly copy: TreeCopy;

  constructor(order: CopyOrder, rules: CopyRules, ports: Pick<Environment, 'out' | 'progress'>) {
    this.#order = order;
    this.#rules = rules;
    this.#ports = ports;
    const job = { ...order, ...rules, chroot: chrootOf(order) };
    this.copy = new TreeCopy(requestOn(order.tree), job, {
      maxBytes: rules.maxBytes,
      originals: order.originals,
    });
  }

  /** Compares, and writes unless it is a dry run. @throws CommandError */
  async run(): Promise<CopyResult> {
    const planned = await this.#check();
    return this.#rules.isDryRun ? planned : await this.#write();
  }

  /** Returns whether znodes stay unlike their originals, and the caller has not asked for that. */
  isPart({ skipped, otherKind }: CopyResult): boolean {
    return this.#rules.existing !== 'skip' && skipped.of('unreadable').count + otherKind.count > 0;
  }

  /** Prints the result. @param verb as in `copied` */
  async report(verb: string, result: CopyResult): Promise<void> {
    const { counts, behind, otherKind } = result;
    const { out } = this.#ports;
    const { from, to, notes } = this.#order;
    const { isDryRun, isJson } = this.#rules;
    for (const text of [...(await notes()), ...behindTexts(behind)]) out.error(text);
    if (otherKind.count > 0) out.error(otherKindText(result));
    const parts = Object.entries(counts)
      .filter(([name, count]) => count > 0 || name === 'created')
      .map(
        ([name, count]) =>
          `${toCountText(count)} ${name === 'raised' ? 'with raised counters' : name}`,
      );
    const what = `${isDryRun ? `dry run, would have ${verb}` : verb} ${lineText(from)}`;
    const { warnings } = this.copy;
    const json = { from, to, ...counts, withoutCounters: behind.count, dryRun: isDryRun };
    if (isJson) out.json({ ...json, ...(warnings.length > 0 && { warnings }) });
    else out.line(`${what}${from === to ? '' : ` to ${lineText(to)}`}: ${parts.join(', ')}`);
  }

  /** Names the znodes that are skipped, or that prevent the copy. A dry run prints the writes. */
  async #check(): Promise<CopyResult> {
    const { out, progress } = this.#ports;
    const { tree, to, createsParents, isMove } = this.#order;
    const { isDryRun, isJson, needsCounters } = this.#rules;
    await tree.sync();
    const [missing] = createsParents ? [] : await missingParents(tree, to);
    if (missing !== undefined) {
      throw new CommandError(
        `cannot write ${lineText(to)}: ${lineText(missing)} does not exist; -p creates the missing parents`,
      );
    }
    progress.begin('comparing', null, 'znodes');
    const result = await this.copy.check(async ({ outcome, path, change }) => {
      progress.advance(this.copy.totalCount);
      if (!isDryRun || change === undefined) return;
      const action =
        outcome === 'created' ? 'create' : outcome === 'overwritten' ? 'overwrite' : 'raise';
      if (isJson) out.json({ action, path });
      else out.line(`${action} ${lineText(path)}`);
      await out.drained();
    });
    progress.end();
    const refusals = result.refused.all.map((it) => {
      const remedy = isMove && it.reason === 'ephemeral' ? '; stop their clients, or use cp' : '';
      return listText('cannot write', it, OBSTACLES[it.reason] + remedy);
    });
    if (needsCounters && result.behind.count > 0)
      refusals.push(...behindTexts(result.behind), `${COUNTERS_REMEDY}.`);
    // The source would be the only znode of the right kind.
    if (isMove && result.otherKind.count > 0 && !this.#rules.acceptsPart)
      refusals.push(otherKindText(result), '--partial moves them anyway.');
    if (refusals.length > 0) throw new CommandError(`${refusals.join('\n')}\nNothing was changed.`);
    for (const it of result.skipped.all) out.error(listText('skipping', it, OBSTACLES[it.reason]));
    for (const text of this.copy.warnings) this.#warn(text);
    return result;
  }

  #warn(text: string): void {
    this.#ports.out.error(`warning: ${text}`);
  }

  async #write(): Promise<CopyResult> {
    const { progress } = this.#ports;
    const { copy } = this;
    const remedy = copy.deletesOriginals
      ? 'if the source still exists, run the command again; otherwise only ACLs or their versions are unfinished: check them with okapi acl -R, or use okapi undo'
      : `to continue, run the command ${this.#order.isMove ? 'with --overwrite' : 'again'}`;
    let doneCount = 0;
    const onStep = ({ outcome, path, why }: CopyStep): void => {
      progress.advance(++doneCount);
      if (outcome === 'refused')
        throw new CommandError(`cannot write ${lineText(path)}: ${OBSTACLES[why!]}`);
    };
    progress.begin('writing', copy.totalCount, 'znodes');
    const result = await this.#order.tree
      .write((session) => copy.write(session, onStep, (text) => this.#warn(text)))
      .catch((error: unknown) => {
        if (!isExplained(error)) throw error;
        const isLost = isZkError(error, ErrorCode.CONNECTIONLOSS);
        if (copy.writtenCount === 0 && !isLost && !isZkError(error, ErrorCode.REQUESTTIMEOUT))
          throw error;
        // A server closes the connection at a request that is too long.
        const hint = isLost ? ' (if this recurs, set --max-bytes below jute.maxbuffer)' : '';
        throw new CommandError(
          `${error.message}; the copy has stopped after ${toPlural(copy.writtenCount, 'znode')}; ${remedy}${hint}${aclHint(error)}`,
          { cause: error },
        );
      });
    progress.end();
    if (!this.#rules.needsCounters || result.behind.count === 0) return result;
    throw new CommandError(
      [...behindTexts(result.behind), `All else is written; ${remedy}.`].join('\n'),
    );
  }
}

/** Returns whether an error has a message for the user, and is no bug. */
export function isExplained(error: unknown): error is Error {
  return isZkError(error) || error instanceof CommandError || error instanceof ApiError;
}

/** Returns a further line for the message about a write that an ACL has refused; otherwise ''. */
export function aclHint(error: unknown): string {
  return isZkError(error, ErrorCode.NOAUTH) ? `\nFirst ${ACL_COMMAND_REMEDY}.` : '';
}

function otherKindText({ otherKind }: CopyResult): string {
  return listText('cannot keep the kind of', otherKind, OTHER_KIND);
}

function behindTexts(behind: CopyResult['behind']): string[] {
  return behind.all.map((it) =>
    listText('cannot keep the counters of', it, BEHIND_REASONS[it.reason]),
  );
}

function listText(verb: string, { count, named }: Finding<unknown>, why: string): string {
  const paths = named.slice(0, NAMED_COUNT).map(lineText);
  const more = count > paths.length ? [`and ${toCountText(count - paths.length)} more`] : [];
  return [`${verb} ${toPlural(count, 'znode')}: ${why}`, ...paths, ...more].join('\n  ');
}
