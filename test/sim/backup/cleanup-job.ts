import { apacheView } from '../checkers/apache-view.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { differenceFrom, leadsTo, nameOf } from './checkers/sim-history.ts';
import { DATA_DIRS, type Site } from './site.ts';

const KEPT_COUNT = 3;

/** Keeps the newest logs and snapshots of a server, as cron jobs for Apache's server do. */
export function cleanUp({ disk, name }: SimMember, site: Site): void {
  const zxidOf = (path: string): bigint => BigInt(`0x${path.split('.')[1]}`);
  for (const kind of ['log', 'snapshot']) {
    const paths = disk.paths.filter((it) => it.startsWith(`/data/version-2/${kind}.`));
    for (const path of paths.sort((a, b) => Number(zxidOf(b) - zxidOf(a))).slice(KEPT_COUNT)) {
      void disk.remove(path);
      disk.stepNewest();
      site.world.count('file cleaned up');
      site.world.tell(name, `loses ${path} to a cleanup job`);
    }
  }
}

/** FilesAreTheData: soon, snapshots and logs alone have all that is committed now. */
export function untilFilesAreWhole(member: SimMember, site: Site): Promise<void> {
  const history = site.histories.current;
  const { tip } = history;
  return site.until('FilesAreTheData', async () => {
    // A restore reads no zoo.cfg, so its snapshot always has a digest.
    const tree = { ...site.tree, digestEnabled: true };
    const options = { ...DATA_DIRS, tree, firstZxid: null, mayBeTorn: true };
    const database = await apacheView(member.copyVolume().disk, options);
    const point = database && history.find(database.lastProcessedZxid);
    const hasAll = database !== null && point !== null && leadsTo(tip, point);
    const problem = hasAll ? differenceFrom(point, database) : `they end at ${nameOf(point)}`;
    return problem && `Apache's server could not use the files of ${member.name}: ${problem}`;
  });
}
