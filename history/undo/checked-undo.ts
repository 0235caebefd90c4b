/** An undo from its target to the check of its result, for the command and for the console. */

import { ApiError } from '../../subtree/api/api-error.ts';
import type { ApiAuthor, ApiWhole, Hex } from '../../subtree/api/api-types.ts';
import type {
  ApiBySession,
  ApiMissing,
  ApiMissingSince,
  ApiSessionShare,
  ApiUnchecked,
} from '../../subtree/api/undo-types.ts';
import { withoutAbort } from '../../subtree/tree/tree-walk.ts';
import type { WriterOptions } from '../../subtree/write/node-writer.ts';
import { AuthorFinder } from '../reader/author-finder.ts';
import { addToHex, compareHex, type History, unlessRefused } from '../reader/history.ts';
import { type Baseline, findBaseline } from './baseline.ts';
import { Comparison } from './comparison.ts';
import { sendUndo, type UndoResult } from './send-undo.ts';
import { type Planned, planDeletes, planToMoment, type UndoPorts } from './undo-goals.ts';
import { planMissing } from './undo-missing.ts';
import { planRow } from './undo-row.ts';

/** A `row` of null is the last one. */
export type Target =
  | { readonly path: string; readonly recursive?: boolean; readonly row: Hex | null }
  | ApiWhole
  | ApiMissingSince;

/** Undefined if the undo reverts no delete. */
export type Missing = ApiMissing | ApiUnchecked | undefined;

export type CheckedUndo = {
  readonly planned: Planned;
  /** What will be missing after the plan. */
  readonly missing: Missing;
  /** Who has deleted the znodes that it restores; only for `missingSince`. */
  readonly deleters: ApiBySession | undefined;
  /** The larger change of its own session that a row may be a part of. */
  readonly larger: ApiWhole | undefined;
  /** Why authors are missing, in one line; null if there is no reason to give. */
  readonly authorsNote: string | null;
  /** Writes, and then reads what is missing. @throws UndoStoppedError */
  send(onStep: WriterOptions['onStep']): Promise<UndoResult & { readonly missing: Missing }>;
  close(): Promise<void>;
};

/** Owners of ephemeral znodes whose clients are looked up, with one query each. */
const NAMED_OWNERS = 20;

/** A comparison that fails does not prevent the undo. @throws as {@link planRow} */
export async function planChecked(target: Target, ports: UndoPorts): Promise<CheckedUndo> {
  const planned = await planTarget(target, ports);
  const clients = new SessionClients(ports.history);
  let baseline: Baseline | null = null;
  const close = async (): Promise<void> => {
    await Promise.all([planned.undo.goals.close(), baseline?.deletions.close()]);
  };
  let comparison: Comparison | null = null;
  let missing: Missing;
  let deleters: ApiBySession | undefined;
  try {
    baseline = await findBaseline(target.path, planned, ports);
    comparison = baseline && new Comparison(planned, baseline, ports);
    const found = await comparison?.ofPlan();
    if (found && planned.kind === 'missing') deleters = await clients.ofDeleters(found.deleters);
    missing = found && (await clients.ofAll(found.missing));
  } catch (error) {
    if (!(error instanceof ApiError)) {
      await close();
      throw error;
    }
    [comparison, missing] = [null, toUnchecked(error)];
  }
  const send: CheckedUndo['send'] = async (onStep) => {
    // Half of an undo can leave interim ACLs, and nobody would be told.
    const undo = { ...planned.undo, tree: withoutAbort(planned.undo.tree) };
    const result = await sendUndo(undo, planned.plan, onStep);
    if (comparison === null) return { ...result, missing };
    const late = await comparison.catchUp(result.session).catch(toUnchecked);
    const now = await comparison.ofTree().then((it) => clients.withKnown(it), toUnchecked);
    const unchecked = [...now.unchecked, ...(late?.unchecked ?? [])];
    return { ...result, missing: { ...now, unchecked } };
  };
  const larger = largerThan(planned, missing);
  return { planned, missing, deleters, larger, authorsNote: clients.note, send, close };
}

function planTarget(target: Target, ports: UndoPorts): Promise<Planned> {
  const { path } = target;
  if ('missingSince' in target) return planMissing(target, ports);
  if ('row' in target)
    return planRow({ path, isRecursive: target.recursive === true, zxid: target.row }, ports);
  const { to, deletedBy: session, until = null } = target;
  if (session === undefined) return planToMoment(path, to, ports);
  return planDeletes({ path, to, session, until }, ports);
}

function largerThan(planned: Planned, missing: Missing): ApiWhole | undefined {
  if (planned.kind !== 'row') return undefined;
  const { whole, session, firstZxid, lastZxid } = planned.row;
  if (missing === undefined || !('lost' in missing) || missing.whole === undefined) return whole;
  const own = missing.lost.sessions.find((it) => it.session === session && session !== '0x0');
  if (own === undefined) return whole;
  const zxids = [firstZxid, lastZxid, own.first.zxid, own.last.zxid].sort(compareHex);
  return { path: missing.path, to: addToHex(zxids[0]!, -1), until: zxids[3]!, deletedBy: session };
}

/** A failure of the comparison is not one of the writes, so it becomes a part of the report. */
function toUnchecked(error: unknown): ApiUnchecked {
  const why = error instanceof ApiError ? error.problem.message : (error as Error).message;
  return { unchecked: [`the comparison has failed: ${why}`] };
}

/** Adds the client of each session to the report of an undo, if the user may see authors. */
class SessionClients {
  readonly #history: History;
  readonly #finder: AuthorFinder;
  readonly #known = new Map<Hex | null, ApiAuthor>();

  constructor(history: History) {
    this.#history = history;
    this.#finder = new AuthorFinder(history);
  }

  get note(): string | null {
    return this.#finder.note;
  }

  async ofDeleters(part: ApiBySession): Promise<ApiBySession> {
    await this.#learn(part.sessions.map(({ session, last }) => ({ session, lastZxid: last.zxid })));
    return this.#fill(part);
  }

  async ofAll(missing: ApiMissing): Promise<ApiMissing> {
    for (const name of ['lost', 'excepted', 'other', 'emptied', 'ephemeral'] as const)
      await this.ofDeleters(missing[name]);
    const unknown = missing.ephemeral.sessions.filter(({ session }) => !this.#known.has(session));
    for (const it of this.#finder.isDenied ? [] : unknown.slice(0, NAMED_OWNERS))
      await unlessRefused(this.#learnOwner(it));
    return this.withKnown(missing);
  }

  withKnown(missing: ApiMissing): ApiMissing {
    const { lost, ephemeral, excepted, other, emptied } = missing;
    return {
      ...{ ...missing, lost: this.#fill(lost), ephemeral: this.#fill(ephemeral) },
      ...{ excepted: this.#fill(excepted), other: this.#fill(other), emptied: this.#fill(emptied) },
    };
  }

  /** Authors are recorded by transaction, and an owner may not have written for a long time. */
  async #learnOwner({ session, example: path }: ApiSessionShare): Promise<void> {
    for await (const it of this.#history.api.changes({ path, session: session! })) {
      if (it.kind === 'change') return this.#learn([{ session, lastZxid: it.zxid }]);
    }
  }

  async #learn(txns: readonly { session: Hex | null; lastZxid: Hex }[]): Promise<void> {
    const open = txns.flatMap(({ session, lastZxid }) =>
      session === null || this.#known.has(session) ? [] : [{ session, lastZxid }],
    );
    for (const [{ session }, author] of await this.#finder.find(open))
      this.#known.set(session, author);
  }

  #fill(part: ApiBySession): ApiBySession {
    const sessions = part.sessions.map((it) => ({
      ...it,
      author: this.#known.get(it.session) ?? null,
    }));
    return { ...part, sessions };
  }
}
