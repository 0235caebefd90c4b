/** Clients send hundreds of megabytes of writes at once. That may only slow the ensemble down. */
import { withBystanders } from '../../../bench/burst/bystanders.ts';
import { type Burst, createZnode, sendBurst } from '../../../bench/burst/send-burst.ts';
import { Violation } from '../checks/violation.ts';
import type { Member } from '../member.ts';
import type { Scene } from './scene.ts';

type Writes = Pick<Burst, 'writeCount' | 'dataBytes'>;

export const BURST_WRITES: readonly Writes[] = [
  { writeCount: 300, dataBytes: 900_000 },
  { writeCount: 1000, dataBytes: 200_000 },
  { writeCount: 10_000, dataBytes: 20_000 },
];
export const BURST_PATH = '/soak-burst';
const ATTEMPT_COUNT = 3;
/** Counters of the reasons for which a server disconnects a client of a burst. */
const CAUSES = ['zk_stalled_request_count', 'zk_stale_sessions_expired'];

export async function burst({ members, random, round }: Scene): Promise<string> {
  const { writeCount, dataBytes } = random.pick(BURST_WRITES);
  // Under the full load, a whole burst can take longer than all of a short soak.
  const writes = { writeCount: round === 0 ? writeCount / 5 : writeCount, dataBytes };
  const targets = random.chance(33) ? members.all : [random.pick(members.all)];
  const ports = clientsOf(targets, random.pick([1, 20]));
  const failures: string[] = [];
  // On a very busy machine, an election can happen at any time. bursts.test.ts tolerates none.
  while (failures.length < ATTEMPT_COUNT) {
    try {
      return [...failures, await checkBurst(members.all, { ...writes, ports })].join('; then ');
    } catch (error) {
      failures.push((error as Error).message);
      await members.startAll();
    }
  }
  throw new Violation('Backpressure', failures.join('; then '));
}

/** Returns the ports for `count` clients of each member. */
export function clientsOf(members: readonly Member[], count: number): readonly number[] {
  return members.flatMap(({ ports }) => new Array<number>(count).fill(ports.client));
}

/**
 * Sends a burst, and resolves with its description. Rejects if a write fails, if a bystander loses
 * its connection or its session, or if a member looks for a leader.
 */
export async function checkBurst(
  members: readonly Member[],
  shape: Omit<Burst, 'path'>,
): Promise<string> {
  const { ports, writeCount, dataBytes } = shape;
  const sids = members.filter((it) => ports.includes(it.ports.client)).map(({ sid }) => sid);
  const what = `${writeCount} writes of ${dataBytes} B on ${ports.length} connections to server ${sids.join(', ')}`;
  await createZnode(ports[0]!, BURST_PATH);
  const searches = await sumOf(members, 'zk_looking_count');
  const startMs = performance.now();
  const [failedCount, seen] = await withBystanders(clientsOf(members, 1), () =>
    sendBurst({ ...shape, path: BURST_PATH }),
  );
  const isStable = (await sumOf(members, 'zk_looking_count')) === searches;
  if (failedCount > 0 || seen.failedCount > 0 || !isStable) {
    const failed = `${failedCount} of them and ${seen.failedCount} other clients have failed`;
    const roles = isStable ? '' : ', and a member has lost its role';
    const causes = await Promise.all(CAUSES.map(async (it) => `${it} ${await sumOf(members, it)}`));
    throw new Violation('Backpressure', `${what}: ${failed}${roles} (${causes.join(', ')})`);
  }
  const seconds = Math.round((performance.now() - startMs) / 1000);
  return `${what} in ${seconds} s; another write waited for up to ${Math.round(seen.longestWriteMs)} ms`;
}

/** Returns the sum of a metric over the members; NaN while one looks for a leader. */
async function sumOf(members: readonly Member[], name: string): Promise<number> {
  const all = await Promise.all(members.map((member) => member.figures()));
  return all.reduce((sum, figures) => sum + Number(figures.get(name)), 0);
}
