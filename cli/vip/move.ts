import type { OkapiClient } from '../../client/index.ts';
import type { MonotonicClock } from '../../lib/clock.ts';
import type { VipConfig } from '../../vip/config/model.ts';
import { leasePath, requestPath, routerNode } from '../../vip/lease/lease-paths.ts';
import { decodeRecord, type LeaseRecord } from '../../vip/lease/lease-record.ts';
import { encodeRequest } from '../../vip/lease/move-request.ts';
import { leaseUnitsOf, routerIdOf } from '../../vip/lease-unit.ts';
import { readVipStatus, type VipStatus } from '../../vip/report/vip-status.ts';
import { type Declaration, defineCommand } from '../command/command.ts';
import { CommandError } from '../command/exit.ts';
import { openSite, SITE_OPTIONS, titleOf } from './site.ts';

/** Time within which another machine takes the addresses. */
const LIMIT_MS = 10_000;

/** Moves addresses to another machine. */
const TEXT = {
  name: 'vip move',
  description:
    'Moves the addresses of an instance or a sync group to another machine, and waits until it ' +
    'holds them. They are unreachable for about 0.1 s, and then stay there until that machine ' +
    'stops, fails or loses priority because of a check. If that machine is down or in the fault ' +
    'state, the holder keeps the addresses, and the exit code is 1.',
  operands: { name: { describe: 'an instance, a sync group, or one of their addresses' } },
  options: {
    to: {
      value: 'machine',
      describe: 'target machine; default: the one with the highest priority',
    },
    ...SITE_OPTIONS,
  },
  examples: [
    ['vip move VI_1', 'before maintenance of the machine that holds it'],
    ['vip move 10.0.0.100 --to ka2', 'to a specific machine'],
  ],
} as const satisfies Declaration;

export const vipMove = defineCommand(TEXT, async (args, context) => {
  const ports = await context.openVip(args);
  const { client, site, config } = await openSite(args, ports);
  const all = await readVipStatus(client, { site, nowMs: ports.time.nowMs() });
  const status = findStatus(all, args.name, config);
  const to = args.to;
  const title = titleOf(status);
  const { holder, epoch, machines, addresses } = status;
  if (holder === null)
    throw new CommandError(`${title} is held by nobody, so nothing can be moved`);
  if (to === holder) {
    ports.out.line(`${to} holds ${title} already`);
    return 0;
  }
  const names = machines.map(({ machine }) => machine);
  if (to !== null && !names.includes(to)) {
    throw new CommandError(`${to} does not have ${title}; --to takes one of ${names.join(', ')}`);
  }
  const data = encodeRequest({ kind: 'move', to });
  await client.multi(
    addresses.map((address) => {
      return { kind: 'setData', path: requestPath(leasePath(site, address)), data, version: -1 };
    }),
  );
  const path = leasePath(site, addresses[0]!);
  const isMoved = (it: LeaseRecord): boolean => it.epoch > epoch && it.holder !== null;
  const record = await waitForRecord(client, path, isMoved, ports.clock);
  if (record === null) throw new CommandError(refusalText(status, to));
  ports.out.line(`${record.name} holds ${title}`);
  return 0;
});

function findStatus(all: readonly VipStatus[], wanted: string, config: VipConfig): VipStatus {
  const named = all.filter(({ name, addresses, machines }) => {
    return (
      name === wanted || addresses.includes(wanted) || machines.some(({ unit }) => unit === wanted)
    );
  });
  // Unrelated machines can use the same name: the instance of this configuration is meant.
  const nodes = leaseUnitsOf(config).flatMap((unit) => {
    const id = routerIdOf(unit);
    return unit.nodes.flatMap((it) => (id === null ? [it] : [routerNode(it, id), it]));
  });
  const [own] = nodes.flatMap((node) => named.filter(({ addresses }) => addresses.includes(node)));
  if (own === undefined && named.length > 1 && named.some((it) => it.addresses[0]!.includes('@'))) {
    const choices = named.map(({ addresses }) => addresses[0]).join(', ');
    throw new CommandError(
      `cannot move ${wanted}: several leases have this name; choose from ${choices}`,
    );
  }
  const found = own ?? named[0];
  if (found !== undefined) return found;
  const known = all.map(titleOf).join(', ');
  throw new CommandError(
    `${wanted} is unknown; there are ${known === '' ? 'no addresses yet' : known}`,
  );
}

/** Resolves with the record after the move; null if there is none within the limit. */
async function waitForRecord(
  client: Pick<OkapiClient, 'getData'>,
  path: string,
  isMoved: (record: LeaseRecord) => boolean,
  clock: MonotonicClock,
): Promise<LeaseRecord | null> {
  let isLate = false;
  let wake = (): void => {};
  const timer = clock.setTimer(LIMIT_MS, () => {
    isLate = true;
    wake();
  });
  try {
    while (!isLate) {
      const changed = new Promise<void>((resolve) => {
        wake = resolve;
      });
      const { data } = await client.getData(path, { watch: () => wake() });
      const record = decodeRecord(data ?? new Uint8Array(), 0);
      if (isMoved(record)) return record;
      if (!isLate) await changed;
    }
    return null;
  } finally {
    timer.cancel();
  }
}

/** Explains why nobody has taken the addresses. */
function refusalText({ holder, machines }: VipStatus, to: string | null): string {
  const others = machines.filter(({ machine }) => machine !== holder);
  const reasons = others
    .filter(({ machine }) => to === null || machine === to)
    .map(({ machine, isSilent, changes, problems }) => {
      const state = isSilent ? 'silent' : (changes[0]?.state ?? 'starting');
      return `${machine} is ${[state, ...problems].join(', ')}`;
    });
  const why = reasons.length === 0 ? 'there is no other machine' : reasons.join('; ');
  return `${holder} keeps the addresses, because nobody has taken them within 10 s: ${why}`;
}
