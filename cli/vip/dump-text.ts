import type { UnitFacts, VipFacts } from '../../vip/agent-services.ts';
import type { VipConfig, VrrpInstance } from '../../vip/config/model.ts';
import { STATE_WORDS } from '../../vip/notify/notification.ts';

/** Counters of VRRP packets, of which there are none. Monitoring scripts expect each line. */
const PACKET_ERRORS = [
  '  Packet Errors:',
  ...['Length', 'TTL', 'Invalid Type', 'Advertisement Interval', 'Address List'].map(zero),
  '  Authentication Errors:',
  ...['Invalid Type', 'Type Mismatch', 'Failure'].map(zero),
  '  Priority Zero:',
  ...['Received', 'Sent'].map(zero),
];

/**
 * Returns `keepalived.data`: the lines of keepalived 2.2 that have a meaning here, in its order.
 *
 * @param dateText writes milliseconds since 1970 as in `Sat Dec 26 12:23:37.042000 2026`
 */
export function dataText(
  config: VipConfig,
  facts: VipFacts,
  dateText: (wallMs: number) => string,
): string {
  const groups = config.syncGroups.flatMap(({ name, members }) => [
    ` VRRP Sync Group = ${name}, ${stateWord(unitOf(members[0]!, facts))}`,
    '   VRRP member instances :',
    ...members.map((member) => `     ${member}`),
  ]);
  const scripts = config.checks.flatMap((check) => {
    if (check.kind !== 'script') return [];
    const result = facts.checks.find(({ kind, name }) => kind === 'script' && name === check.name);
    return [
      ` VRRP Script = ${check.name}`,
      `   Command = ${check.command.argv.map((word) => `'${word}'`).join(' ')}`,
      `   Interval = ${check.intervalMs / 1000} sec`,
      `   Rise = ${check.rise}`,
      `   Fall = ${check.fall}`,
      `   Status = ${result?.reading === true ? 'GOOD' : 'BAD'}`,
    ];
  });
  return text([
    '------< Global definitions >------',
    ` Router ID = ${config.global.routerId}`,
    '------< VRRP Topology >------',
    ...config.instances.flatMap((it) => instanceLines(it, unitOf(it.name, facts), dateText)),
    ...(groups.length === 0 ? [] : ['------< VRRP Sync groups >------', ...groups]),
    ...(scripts.length === 0 ? [] : ['------< VRRP Scripts >------', ...scripts]),
  ]);
}

/** Returns `keepalived.stats`. */
export function statsText({ units }: VipFacts): string {
  return text(
    units.flatMap(({ instances, state, changeCounts }) => {
      const becameCount = changeCounts.get('master') ?? 0;
      return instances.flatMap((name) => [
        `VRRP Instance: ${name}`,
        '  Advertisements:',
        ...['Received', 'Sent'].map(zero),
        `  Became master: ${becameCount}`,
        `  Released master: ${becameCount - (state === 'master' ? 1 : 0)}`,
        ...PACKET_ERRORS,
      ]);
    }),
  );
}

/** Returns the state of this machine for its log: a summary, and a line for each lease. */
export function stateLines({ units, checks, virtualServers }: VipFacts): readonly string[] {
  return [
    `State: leases ${units.length}, checks ${checks.length}, virtual servers ${virtualServers.length}`,
    ...units.map(
      ({ instances, state, epoch, priority, problemCount }) =>
        `(${instances.join(', ')}) state ${state ?? 'starting'}, epoch ${epoch}, priority ${priority}, problems ${problemCount}`,
    ),
  ];
}

/** Returns how often each lease has entered each state, for the log. */
export function statisticsLines({ units }: VipFacts): readonly string[] {
  return [
    'Statistics: changes of state since the start',
    ...units.map(({ instances, changeCounts }) => {
      const counts = [...changeCounts].map(([state, count]) => `${state} ${count}`);
      return `(${instances.join(', ')}) ${counts.join(', ') || 'none'}`;
    }),
  ];
}

function instanceLines(
  instance: VrrpInstance,
  unit: UnitFacts | undefined,
  dateText: (wallMs: number) => string,
): readonly string[] {
  const { name, priority, addresses, advertIntervalMs } = instance;
  const changedAtMs = unit?.changedAtMs ?? 0;
  return [
    ` VRRP Instance = ${name}`,
    `   State = ${stateWord(unit)}`,
    `   Wantstate = ${stateWord(unit)}`,
    `   Last transition = ${(changedAtMs / 1000).toFixed(3)}000 (${dateText(changedAtMs)})`,
    ...(instance.interface === null ? [] : [`   Interface = ${instance.interface}`]),
    `   Gratuitous ARP delay = ${Math.round(instance.announcements.delayMs / 1000)}`,
    `   Virtual Router ID = ${instance.virtualRouterId ?? 0}`,
    `   Priority = ${priority}`,
    `   Effective priority = ${unit?.priority || priority}`,
    `   Advert interval = ${advertIntervalMs % 1000 === 0 ? `${advertIntervalMs / 1000} sec` : `${advertIntervalMs} milli-sec`}`,
    `   Preempt = ${instance.nopreempt ? 'disabled' : 'enabled'}`,
    `   Virtual IP (${addresses.length}):`,
    ...addresses.map(
      ({ ip, prefixLength, device, scope }) =>
        `     ${ip}/${prefixLength} dev ${device} scope ${scope ?? 'global'}${unit?.state === 'master' ? ' set' : ''}`,
    ),
    // Parsers take the next line with `=` for the end of the addresses.
    `   Using smtp notification = ${instance.smtpAlert ? 'yes' : 'no'}`,
  ];
}

function unitOf(instance: string, { units }: VipFacts): UnitFacts | undefined {
  return units.find(({ instances }) => instances.includes(instance));
}

function stateWord(unit: UnitFacts | undefined): string {
  const state = unit?.state ?? null;
  return state === null ? 'INIT' : STATE_WORDS[state];
}

function zero(name: string): string {
  return `    ${name}: 0`;
}

function text(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
