import type { StatusRow } from '../../../health/status-rows.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { isoUtcTime } from '../../../lib/utc-time.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { NO_FACTS, restoreWaitText } from '../../../protocol/word-replies.ts';
import { fittedTable, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { visibleLine } from '../../output/visible-text.ts';

const HEADINGS = ['server', 'role', 'lag', 'clients', 'latency', 'version'] as const;
const RIGHT_COLUMNS = [2, 3, 4] as const;
/** A narrow terminal omits latency first, then version and clients. */
const OPTIONAL_COLUMNS = [4, 5, 3] as const;
const NOTHING = '-';

/** Returns the lines of a table. Problems that do not fit a terminal follow below it. */
export function membersTable(
  rows: readonly StatusRow[],
  { hasHeading, style }: { readonly hasHeading: boolean; readonly style?: TextStyle | undefined },
): readonly string[] {
  const cells = rows.map(cellsOf);
  const hasProblem = cells.some((row) => row.length > HEADINGS.length);
  const heading = hasProblem ? [...HEADINGS, 'problem'] : HEADINGS;
  const table = hasHeading ? [heading, ...cells] : cells;
  if (style?.isTerminal !== true) return fittedTable(table, { right: RIGHT_COLUMNS });
  const visible = table.map((row) => row.map(visibleLine));
  const whole = fittedTable(visible, { style, right: RIGHT_COLUMNS });
  if (whole.every((line) => textWidth(line) <= style.width)) return whole;
  const narrow = visible.map((row) => row.slice(0, HEADINGS.length));
  const problems = cells
    .filter((row) => row.length > HEADINGS.length)
    .map((row) => visibleLine(`${row[0]}: ${row.at(-1)}`));
  return [
    ...fittedTable(narrow, { style, right: RIGHT_COLUMNS, optional: OPTIONAL_COLUMNS }),
    ...(hasProblem ? ['', ...problems] : []),
  ];
}

function cellsOf({ name, state, facts, lag, problem }: StatusRow): readonly string[] {
  const { role, clientCount, latencyMs, version, permitsSrvr, isDraining } = facts ?? NO_FACTS;
  const unknown = permitsSrvr ? NOTHING : 'no srvr';
  const wait = facts?.restoreWaitSeconds;
  const drained = isDraining ? 'drained: its clients are moved to other servers' : [];
  const remark = problem ?? (wait === undefined ? drained : restoreWaitText(wait));
  return [
    name,
    state === 'unknown' ? 'unknown' : (role ?? unknown),
    lag === null ? unknown : toCountText(lag),
    clientCount === null ? unknown : toCountText(clientCount),
    latencyMs === null ? unknown : latencyText(latencyMs.avg),
    version ?? unknown,
    remark,
  ].flat();
}

/** Returns the object of `--json` for a server. */
export function rowJson(row: StatusRow): object {
  const { name, id, state, facts, lag, problem, reason, repairs } = row;
  const head = {
    server: name,
    id,
    state,
    serves: state === 'serves',
    ...(problem === null ? {} : { problem }),
    ...(reason && { reason: reason.kind, waitsFor: reason.text }),
    ...(repairs && {
      repairs: repairs.map((it) => ({ time: isoUtcTime(it.atMs), problem: it.problem })),
    }),
  };
  if (facts === null) return head;
  const { role, zxid, clientCount, latencyMs, version, isDraining, restoreWaitSeconds } = facts;
  return {
    ...head,
    role,
    zxid: zxid === null ? null : `0x${int64ToHex(zxid)}`,
    lagTxns: lag,
    clients: clientCount,
    isDrained: isDraining,
    ...(restoreWaitSeconds !== undefined && { restoreWaitSeconds }),
    latencyMs,
    version,
  };
}

function latencyText(ms: number): string {
  return `${ms < 10 ? Number(ms.toFixed(1)) : Math.round(ms)} ms`;
}
