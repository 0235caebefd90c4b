/** Clients that follow the catalog by watches. */
import { TreeCache } from '../../../../client/recipes/index.ts';
import { lastingBelow } from '../catalog.ts';
import { CatalogView } from '../checks/catalog-view.ts';
import { toNumber, toStat } from '../checks/stat.ts';
import { Violation } from '../checks/violation.ts';
import { actors, read, repeat, type Stage } from '../stage.ts';

/** A TreeCache of the settings. After a sync it must have what a read has seen before. */
export async function treeCaches(stage: Stage): Promise<void> {
  const { catalog, random, tally } = stage;
  const client = stage.openClient();
  const view = new CatalogView();
  const znodes = new Map(lastingBelow(catalog.config).map((znode) => [znode.path, znode]));
  const cache = new TreeCache(client, catalog.config.path);
  const follow = async (): Promise<void> => {
    for await (const { type, path, node } of cache) {
      const znode = znodes.get(path);
      if (znode === undefined || type === 'deleted') {
        throw new Violation('Watch', `the cache reports that ${path} is ${type}`);
      }
      if (node === null) continue;
      view.onData(znode, node.data, toStat(node.stat), toNumber(client.lastZxidSeen));
      tally.replies += 1;
    }
  };
  const compare = async (): Promise<void> => {
    await cache.start();
    await repeat(stage, 50, async () => {
      const { path } = random.pick(catalog.settings);
      const { stat } = await read(client, () => client.getData(path));
      await read(client, () => cache.sync());
      const cached = cache.get(path)?.stat.version ?? -1;
      if (cached < stat.version || cache.size !== znodes.size) {
        const content = `${cache.size} of ${znodes.size} znodes, and version ${cached} of ${path}`;
        throw new Violation('Watch', `the cache has ${content}, after ${stat.version} was read`);
      }
      tally.replies += 1;
      tally.rounds += 1;
    });
    await cache.close();
  };
  await Promise.all([follow(), compare()]);
}

/** One-shot watches on heartbeats: no read may show a change before its event. */
export function watchers(stage: Stage): Promise<void> {
  const { catalog, tally } = stage;
  return actors(2, async () => {
    const client = stage.openClient();
    await actors(catalog.heartbeats.length, async (index) => {
      const znode = catalog.heartbeats[index]!;
      const view = new CatalogView();
      const get = async (watch?: () => void): Promise<number> => {
        const options = watch === undefined ? {} : { watch };
        const { data, stat } = await read(client, () => client.getData(znode.path, options));
        view.onData(znode, data, toStat(stat), toNumber(client.lastZxidSeen));
        tally.replies += 1;
        return stat.version;
      };
      /** The version on which the watch is set. */
      let watched: number | null = null;
      let hasFired = false;
      await repeat(stage, 100, async () => {
        if (watched === null) {
          hasFired = false;
          watched = await get(() => {
            hasFired = true;
          });
        }
        const version = await get();
        if (hasFired) {
          watched = null;
          tally.rounds += 1;
        } else if (version !== watched) {
          const change = `${znode.path} went from version ${watched} to ${version}`;
          throw new Violation('Watch', `${change} without an event`);
        }
      });
    });
  });
}
