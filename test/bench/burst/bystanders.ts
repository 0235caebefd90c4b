import { setTimeout as delay } from 'node:timers/promises';
import type { WireSession } from '../../support/wire-client.ts';
import { dataOf, RequestEncoder } from '../at-size/tree.ts';
import { closeSession, createZnode, openSession } from './send-burst.ts';

/** What the bystanders have noticed. One that fails sends nothing more. */
export type Disturbance = { longestReadMs: number; longestWriteMs: number; failedCount: number };

const PATH = '/bystanders';
/** Pause between a reply and the next request. */
const PAUSE_MS = 20;

/** Runs `work`, while on each server one client reads a small znode and another one writes it. */
export async function withBystanders<T>(
  ports: readonly number[],
  work: () => Promise<T>,
): Promise<readonly [T, Disturbance]> {
  await createZnode(ports[0]!, PATH);
  const seen: Disturbance = { longestReadMs: 0, longestWriteMs: 0, failedCount: 0 };
  const encoder = new RequestEncoder();
  const frames = {
    longestReadMs: encoder.getData(1, PATH),
    longestWriteMs: encoder.setData(1, PATH, dataOf(0, 0)),
  };
  let isOver = false;
  const repeat = async (client: WireSession, figure: keyof typeof frames): Promise<void> => {
    let err: number | null;
    do {
      await delay(PAUSE_MS);
      const sentMs = performance.now();
      err = await client.request(frames[figure]).catch(() => null);
      seen[figure] = Math.max(seen[figure], performance.now() - sentMs);
    } while (err === 0 && !isOver);
    if (err !== 0) seen.failedCount++;
    await closeSession(client);
  };
  const running: Promise<void>[] = [];
  try {
    for (const port of ports) {
      running.push(repeat(await openSession(port), 'longestReadMs'));
      running.push(repeat(await openSession(port), 'longestWriteMs'));
    }
    return [await work(), seen];
  } finally {
    isOver = true;
    await Promise.all(running);
  }
}
