/** Sequences of writes that leave far less data than they have needed. */
import type { MultiOp, OkapiClient } from '../../../client/index.ts';
import { Random } from '../../support/random.ts';

/** @param scale 1 for the sizes that the comments name */
export type History = (client: OkapiClient, scale: number) => Promise<void>;

const IN_FLIGHT = 32;
const MULTI_OPS = 500;
const DATA = new Random(1).bytes(1_000_000);

/** Those that the table of the manual has for Apache's server. */
export const APACHE_HISTORIES: readonly string[] = ['jobs', 'mixed'];

export const HISTORIES: Readonly<Record<string, History>> = {
  /** 14 batches of 40 MB, whose znodes grow by 15 % each time. One znode in 100 stays. */
  async jobs(client, scale) {
    for (let batch = 0; batch < 14; batch++) {
      const data = DATA.subarray(0, 1500 * 1.15 ** batch);
      const count = (40e6 * scale) / data.length;
      await each(count, (i) => client.create(`/job-${batch}-${i}`, data));
      await each(count, async (i) => i % 100 > 0 && client.delete(`/job-${batch}-${i}`));
    }
  },
  /** 90 MB in znodes of 100 B to 1 MB, each overwritten 15 times with another size. */
  async mixed(client, scale) {
    await overwrite(client, Math.ceil(830 * scale));
  },
  /** The same, and then all are deleted. */
  async emptied(client, scale) {
    const count = Math.ceil(830 * scale);
    await overwrite(client, count);
    await each(count, (i) => client.delete(`/value-${i}`));
  },
  /** 2,000,000 znodes of 100 B. One in 500 stays. */
  async many(client, scale) {
    const data = DATA.subarray(0, 100);
    const count = (2e6 * scale) / MULTI_OPS;
    const paths = (i: number): string[] =>
      Array.from({ length: MULTI_OPS }, (_, child) => (child === 0 ? `/p${i}` : `/p${i}/${child}`));
    const toCreate = (path: string): MultiOp => ({ kind: 'create', path, data });
    const toDelete = (path: string): MultiOp => ({ kind: 'delete', path });
    await each(count, (i) => client.multi(paths(i).map(toCreate)));
    await each(count, (i) => client.multi(paths(i).slice(1).map(toDelete)));
  },
};

async function overwrite(client: OkapiClient, count: number): Promise<void> {
  const random = new Random(2);
  const draw = (): Buffer => DATA.subarray(0, 10 ** (2 + random.below(4000) / 1000));
  await each(count, (i) => client.create(`/value-${i}`, draw()));
  await each(15 * count, () => client.setData(`/value-${random.below(count)}`, draw()));
}

async function each(count: number, send: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const sender = async (): Promise<void> => {
    while (next < count) await send(next++);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, sender));
}
