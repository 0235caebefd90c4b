import type { Int64 } from 'jute-ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { compareInt64, equalInt64, int64ToNumber } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Txn, TxnOp } from '../../../storage/txn/txn-codec.ts';
import { parseId } from '../../command/arguments.ts';
import type { Options, Values } from '../../command/command.ts';
import { InvocationError } from '../../command/exit.ts';
import { MOMENT_FORM, type Moment, parseMoment } from '../../command/moment.ts';
import type { WallClock } from '../../output/output.ts';
import { pathFrom } from '../path-option.ts';
import { isTypeName, pathsOf, typeName } from './txn-view.ts';

/** Selects txns; a null field selects all. */
export type TxnFilter = {
  readonly from: Int64 | null;
  readonly to: Int64 | null;
  readonly since: Moment | null;
  readonly until: Moment | null;
  readonly path: string | null;
  readonly session: Int64 | null;
  readonly types: ReadonlySet<string> | null;
};

export const FILTER_OPTIONS = {
  from: { value: 'zxid', parse: parseId, describe: 'only transactions from this zxid on' },
  to: { value: 'zxid', parse: parseId, describe: 'only transactions up to this zxid' },
  since: { value: 'time', describe: `only transactions from this time on, ${MOMENT_FORM}` },
  until: { value: 'time', describe: 'only transactions up to this time' },
  path: { value: 'path', describe: 'only transactions on this znode or its descendants' },
  session: { value: 'id', describe: 'only transactions of this session' },
  type: { value: 'names', describe: 'only these types, as in create,multi,error' },
} as const satisfies Options;

/** @throws InvocationError */
export function filterFrom(args: Values<typeof FILTER_OPTIONS>, time: WallClock): TxnFilter {
  const [since, until] = [args.since, args.until];
  const session = args.session;
  return {
    from: args.from,
    to: args.to,
    since: since === null ? null : parseMoment(since, '--since', time),
    until: until === null ? null : parseMoment(until, '--until', time, { allowsFuture: true }),
    path: pathFrom(args),
    session: session === null ? null : parseId(session, `--session ${session}`, 'session id'),
    types: typesFrom(args.type),
  };
}

/** Whether a txn is within the range of zxids, which needs no decoding. */
export function isWithin(filter: TxnFilter, zxid: Int64): boolean {
  if (filter.from !== null && compareInt64(zxid, filter.from) < 0) return false;
  return filter.to === null || compareInt64(zxid, filter.to) <= 0;
}

/** Whether the other conditions select a txn. */
export function isWanted(filter: TxnFilter, txn: Txn): boolean {
  const { path, session, types, since, until } = filter;
  if (since !== null && compareWith(txn, since) < 0) return false;
  if (until !== null && compareWith(txn, until) > 0) return false;
  if (session !== null && !equalInt64(session, txn.header.clientId)) return false;
  if (types !== null && !typesOf(txn).some((type) => types.has(typeName(type)))) return false;
  return path === null || pathsOf(txn).some((it) => it !== null && isBelow(it, path));
}

function compareWith({ header }: Txn, moment: Moment): number {
  if (moment.kind === 'zxid') return compareInt64(header.zxid, moment.zxid);
  return int64ToNumber(header.time) - moment.ms;
}

/** Returns the types of a txn: for a multi, its own type and those of its operations. */
function typesOf(op: TxnOp): readonly number[] {
  if (op.type !== OpCode.multi) return [op.type];
  return [op.type, ...op.body.ops.map((part) => part.type)];
}

function typesFrom(text: string | null): ReadonlySet<string> | null {
  if (text === null) return null;
  const names = text.split(',').map((name) => name.trim());
  const unknown = names.find((name) => !isTypeName(name));
  if (unknown === undefined) return new Set(names);
  throw new InvocationError(
    `--type ${unknown} is unknown; choose from create, create2, createContainer, createTTL, delete, deleteContainer, setData, setACL, multi, check, reconfig, createSession, closeSession and error`,
  );
}
