import { basename } from 'node:path';
import type { Int64 } from 'jute-ts';
import { toPlural } from '../../../lib/text/quantities.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import {
  compareInt64,
  equalInt64,
  INT64_MINUS_ONE,
  int64ToNumber,
} from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import type { Txn, TxnOp } from '../../../storage/txn/txn-codec.ts';
import { parseId } from '../../command/arguments.ts';
import {
  type Declaration,
  defineCommand,
  JSON_OPTION,
  type Options,
  type Values,
} from '../../command/command.ts';
import { Exit, InvocationError } from '../../command/exit.ts';
import { MOMENT_FORM, type Moment, parseMoment } from '../../command/moment.ts';
import type { WallClock } from '../../output/output.ts';
import { hexText } from '../../output/value-text.ts';
import { pathFrom } from '../path-option.ts';
import {
  decodeEntry,
  headerJson,
  headerText,
  isTypeName,
  opJson,
  opText,
  pathsOf,
  typeName,
} from './txn-view.ts';
import { findLogFiles, LOG_WORD } from './txnlog-files.ts';
import { type ScanEnd, type ScannedEntry, scanLog } from './txnlog-scan.ts';

const FILTER_OPTIONS = {
  from: { value: 'zxid', parse: parseId, describe: 'only transactions from this zxid on' },
  to: { value: 'zxid', parse: parseId, describe: 'only transactions up to this zxid' },
  since: { value: 'time', describe: `only transactions from this time on, ${MOMENT_FORM}` },
  until: { value: 'time', describe: 'only transactions up to this time' },
  path: { value: 'path', describe: 'only transactions on this znode or its descendants' },
  session: { value: 'id', describe: 'only transactions of this session' },
  type: { value: 'names', describe: 'only these types, as in create,multi,error' },
} as const satisfies Options;

const TEXT = {
  name: 'txnlog dump',
  description:
    'Prints the transactions in Okapi’s or Apache ZooKeeper’s logs, one per line: time, zxid, ' +
    'session, cxid, type and changes. The server can be running. The exit code is 1 if a log is ' +
    'corrupt.',
  operands: { log: LOG_WORD },
  options: {
    ...FILTER_OPTIONS,
    data: { describe: 'also print the data of znodes, as text or base64' },
    ...JSON_OPTION,
  },
  examples: [
    ['txnlog dump /var/lib/zookeeper', 'all logs of a data directory'],
    [
      'txnlog dump log.100000001 --path /app --type delete,multi',
      'who deleted something below /app',
    ],
    ['txnlog dump zoo.cfg --from 0x2000003e8 --data --json', 'for jq'],
  ],
} as const satisfies Declaration;

export const txnlogDump = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openDisk();
  const filter = filterFrom(args, ports.time);
  const { logs } = await findLogFiles(args.log, args, ports);
  const { out } = ports;
  let [count, printedCount, fileCount] = [0, 0, 0];
  let exit: Exit = Exit.FINE;

  const print = (path: string, { zxid, bytes, offset }: ScannedEntry): void => {
    const decoded = decodeEntry(bytes);
    if (decoded.kind === 'unreadable') {
      exit = Exit.FOUND_PROBLEM;
      out.error(
        `${path} at offset ${offset}: txn ${hexText(zxid)} is intact, but cannot be decoded (${decoded.problem}); ` +
          `read ${basename(path)} with the version that wrote it`,
      );
      return;
    }
    const { txn, digest } = decoded;
    if (!isWanted(filter, txn)) return;
    printedCount++;
    const time = ports.time.format(int64ToNumber(txn.header.time));
    if (!args.json) {
      out.line(`${headerText(txn.header, time)}  ${opText(txn, args.data)}`.trimEnd());
      return;
    }
    out.json({
      ...headerJson(txn.header, time),
      ...opJson(txn, args.data),
      digest: digest === null ? null : hexText(digest.treeDigest),
      file: path,
      offset,
      bytes: bytes.length,
    });
  };

  let afterZxid: Int64 = INT64_MINUS_ONE;
  for (const [index, { path, zxid }] of logs.entries()) {
    if (isBefore(filter, logs[index + 1]?.zxid) || isAfter(filter, zxid)) continue;
    const end = await scanLog(path, { afterZxid }, ports, (entry) => {
      if (compareInt64(entry.zxid, afterZxid) > 0) afterZxid = entry.zxid;
      count++;
      if (isWithin(filter, entry.zxid)) print(path, entry);
    });
    fileCount++;
    if (end.kind === 'damaged') {
      out.error(end.problem);
      exit = Exit.FOUND_PROBLEM;
    } else if (end.kind !== 'clean' && !args.json) {
      out.line(
        end.kind === 'torn' ? tornText(path, end, index === logs.length - 1) : `${path} is empty`,
      );
    }
  }
  const all = toPlural(count, 'txn');
  const shown = printedCount === count ? all : `${printedCount} of ${all}`;
  if (!args.json) out.line(`${shown} in ${toPlural(fileCount, 'file')}`);
  return exit;
});

/**
 * Whether a file can be skipped because the next one begins at or before the first selected zxid.
 */
function isBefore({ from }: TxnFilter, next: Int64 | null | undefined): boolean {
  return from !== null && next != null && compareInt64(next, from) <= 0;
}

function isAfter({ to }: TxnFilter, zxid: Int64 | null): boolean {
  return to !== null && zxid !== null && compareInt64(zxid, to) > 0;
}

function tornText(path: string, { offset, problem }: ScanEnd, isLast: boolean): string {
  const why = isLast
    ? 'a write that a crash interrupted, or that is in progress'
    : 'as after a crash; the next file continues from there';
  return `${path} ends with an incomplete write at offset ${offset}: ${problem} (${why})`;
}

/** Selects txns; a null field selects all. */
type TxnFilter = Readonly<ReturnType<typeof filterFrom>>;

/** @throws InvocationError */
function filterFrom(args: Values<typeof FILTER_OPTIONS>, time: WallClock) {
  const { since, until, session } = args;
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
function isWithin(filter: TxnFilter, zxid: Int64): boolean {
  if (filter.from !== null && compareInt64(zxid, filter.from) < 0) return false;
  return filter.to === null || compareInt64(zxid, filter.to) <= 0;
}

/** Whether the other conditions select a txn. */
function isWanted(filter: TxnFilter, txn: Txn): boolean {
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
