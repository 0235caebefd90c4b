import { formatServerLine, type ServerLine } from '../../../election/membership/server-line.ts';
import { addressText } from '../../../health/address.ts';
import { judgeEnsemble } from '../../../health/ensemble-verdict.ts';
import type { KnownServer, LearnedEnsemble } from '../../../health/learned-ensemble.ts';
import { rowOfServer } from '../../../health/status-rows.ts';
import { toCountText } from '../../../lib/text/quantities.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
import { Exit } from '../../command/exit.ts';
import { CLIENT_OPTIONS } from '../../connect/client-options.ts';
import { fittedTable, textWidth } from '../../output/fitted-table.ts';
import type { TextStyle } from '../../output/output.ts';
import { hexText } from '../../output/value-text.ts';
import { visibleLine } from '../../output/visible-text.ts';
import { declaredJson, differenceLines } from '../status/status-report.ts';
import { openEnsemble } from './running-ensemble.ts';

const HEADINGS = ['id', 'address', 'clients', 'role', 'state', 'lag'] as const;
const RIGHT_COLUMNS = [0, 5] as const;
const STATE_COLUMN = 4;
/** A narrow terminal omits the address for the other members. */
const OPTIONAL_COLUMNS = [1] as const;

const TEXT = {
  name: 'member list',
  description:
    'Lists the ensemble members with their IDs, addresses, roles and states. Lag is the number ' +
    'of transactions behind the leader.',
  options: CLIENT_OPTIONS,
  examples: [['member list --server zk1', 'the members of zk1’s ensemble']],
} as const satisfies Declaration;

export const memberList = defineCommand(TEXT, async (args, context) => {
  const { ports, ensemble, config } = await openEnsemble(args, context);
  const learned = await ensemble.learn(config);
  // A connect string can have the addresses of servers that were removed, or do not run yet.
  const others = learned.others.filter(({ kind }) => kind === 'foreign');
  const verdict = judgeEnsemble({ ...learned, guests: [], others });
  const { text, toleratedFailureCount } = verdict;
  const members = learned.members.map((member) => factsOf(member, learned));
  if (args.json) {
    for (const member of members) ports.out.json(member);
    ports.out.json({
      version: hexText(config.version),
      toleratedFailures: toleratedFailureCount,
      differences: learned.differences,
      summary: text,
      ...declaredJson(verdict),
    });
    return Exit.FINE;
  }
  const rows = members.map((it) => [
    `${it.id}`,
    it.address,
    it.clients,
    it.role,
    it.state,
    it.lagTxns === null ? '-' : toCountText(it.lagTxns),
  ]);
  for (const line of tableOf(rows, learned.members, context.style)) ports.out.line(line);
  ports.out.line('');
  for (const line of [...differenceLines(learned), text]) ports.out.line(line);
  return Exit.FINE;
});

/** Returns the lines of the table. Problems that do not fit a terminal follow below it. */
function tableOf(
  rows: readonly (readonly string[])[],
  members: readonly KnownServer[],
  style: TextStyle,
): readonly string[] {
  if (style.isTerminal !== true) return fittedTable([HEADINGS, ...rows], { right: RIGHT_COLUMNS });
  const visible = rows.map((row) => row.map(visibleLine));
  const whole = fittedTable([HEADINGS, ...visible], { style, right: RIGHT_COLUMNS });
  if (whole.every((line) => textWidth(line) <= style.width)) return whole;
  const problems: string[] = [];
  for (const [at, { id, role, state, problem }] of members.entries()) {
    if (role !== null || problem === null) continue;
    visible[at]![STATE_COLUMN] = state;
    problems.push(visibleLine(`server ${id}: ${problem}`));
  }
  const layout = { right: RIGHT_COLUMNS, optional: OPTIONAL_COLUMNS };
  const table = fittedTable([HEADINGS, ...visible], { ...layout, style });
  return problems.length === 0 ? table : [...table, '', ...problems];
}

function factsOf(member: KnownServer, learned: LearnedEnsemble) {
  const { id, address, role, problem } = member;
  const line = member.line!;
  const { facts, lag } = rowOfServer(member, learned);
  const zxid = facts?.zxid ?? null;
  return {
    id,
    address: placeOf(line),
    clients: address === null ? 'unknown' : addressText(address),
    role: line.role === 'participant' ? 'voter' : 'observer',
    state: role ?? problem ?? 'unknown',
    zxid: zxid === null ? null : hexText(zxid),
    lagTxns: lag,
  };
}

function placeOf({ id, addresses, role }: ServerLine): string {
  return formatServerLine({ id, addresses, role, client: null }).replace(
    /:(participant|observer)$/,
    '',
  );
}
