import { randomBytes } from 'node:crypto';
import { inParallel } from './crowd.ts';
import { create, dataWatchLists, read, setData, sync } from './requests.ts';
import type { Stage } from './stage.ts';

const PARENT = '/warm-up';
const ZNODE_COUNT = 300;
/** Enough for the JVM to compile the paths of sessions, reads, writes and watches. */
const SESSION_COUNT = 1500;
const READS_PER_SESSION = 30;

/** Sends each kind of request that the shapes use, from sessions that it closes again. */
export async function warmUp(stage: Stage): Promise<void> {
  const paths = Array.from({ length: ZNODE_COUNT }, (_, index) => `${PARENT}/${index}`);
  await stage.fill(PARENT, ZNODE_COUNT, (index) => create(paths[index]!));
  const watches = dataWatchLists(paths);
  const large = setData(PARENT, randomBytes(20_000));
  await inParallel({ count: stage.scaled(SESSION_COUNT), width: 30 }, async (index) => {
    const client = (await stage.crowd.open(1, { members: [index % 3] }))[0]!;
    const path = paths[index % ZNODE_COUNT]!;
    await client.call(sync());
    await client.holdWatches(watches);
    const requests = [
      ...new Array(READS_PER_SESSION).fill(read('getData', path, { watch: true })),
      ...[read('getData', PARENT), read('getChildren', PARENT), setData(path, randomBytes(100))],
      ...(index % 10 === 0 ? [large] : []),
    ];
    await Promise.all(requests.map((request) => client.call(request)));
    await client.closeSession();
  });
}
