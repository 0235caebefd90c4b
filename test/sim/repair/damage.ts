import type { Config } from '../../../config/config-type.ts';
import { dataDirectories } from '../../../storage/files/data-directories.ts';
import type { Random } from '../../support/random.ts';
import type { SimDisk } from '../disk.ts';
import type { SimMember, Volume } from '../ensemble/sim-member.ts';

export const HARMS = [
  'flipped bit',
  'zeroed block',
  'truncated',
  'empty',
  'lost',
  'read error',
] as const;

export type Damage =
  | { readonly kind: 'file'; readonly path: string; readonly harm: (typeof HARMS)[number] }
  | { readonly kind: 'checkpoint'; readonly harm: 'record' | 'missing record' | 'meta' | 'lost' }
  /** `rm version-2/*`, which leaves the checkpoint and all other subdirectories. */
  | { readonly kind: 'emptied'; readonly dirs: readonly string[] }
  | { readonly kind: 'new disk' };

/** Draws a damage. Each kind of file is equally likely, however many there are of it. */
export function drawDamage({ disk, checkpoints, config }: SimMember, random: Random): Damage {
  const dirs = dirsOf(config);
  const paths = filesIn(disk, dirs);
  if (paths.length === 0 || random.chance(10)) {
    return { kind: 'emptied', dirs: random.pick([dirs, [random.pick(dirs)]]) };
  }
  if (random.chance(12)) return { kind: 'new disk' };
  if (checkpoints.recordCount > 0 && random.chance(15)) {
    const harm = random.pick(['record', 'missing record', 'meta', 'lost'] as const);
    return { kind: 'checkpoint', harm };
  }
  const kinds = [...new Set(paths.map(kindOfFile))];
  const kind = kinds.includes('log') && random.chance(40) ? 'log' : random.pick(kinds);
  const files = paths.filter((path) => kindOfFile(path) === kind);
  const path = random.pick([files.at(-1)!, random.pick(files)]);
  return { kind: 'file', path, harm: random.pick(HARMS) };
}

/** Returns what a damage concerns, such as `log` or `currentEpoch`. */
export function subjectOf(damage: Damage): string {
  if (damage.kind === 'file') return kindOfFile(damage.path);
  return { emptied: 'directory', 'new disk': 'disk', checkpoint: 'checkpoint' }[damage.kind];
}

/** Returns a damaged copy of the volume of a stopped member. All of the copy is durable. */
export async function damagedCopy(
  member: SimMember,
  damage: Damage,
  random: Random,
): Promise<Volume> {
  const disk = member.disk.imageAfter('kill', { random: random.fork(), tearMode: 'prefix' });
  const checkpoints = member.checkpoints.imageAfter('no commit', random.fork());
  // Otherwise a later power cut could take away the evidence, such as the commit record.
  disk.syncAll();
  switch (damage.kind) {
    case 'file':
      if (damage.harm === 'lost') await disk.run(disk.remove(damage.path));
      else if (damage.harm === 'read error')
        disk.spoil(damage.path, offsetIn(disk.contentOf(damage.path)!, random));
      else disk.putFile(damage.path, harmed(disk.contentOf(damage.path)!, damage.harm, random));
      break;
    case 'checkpoint':
      if (damage.harm === 'record') checkpoints.rot();
      else if (damage.harm === 'missing record') checkpoints.lose();
      else if (damage.harm === 'meta') checkpoints.rotMeta();
      else await checkpoints.setAside(null);
      break;
    case 'emptied':
      for (const path of filesIn(disk, damage.dirs)) await disk.run(disk.remove(path));
      break;
    case 'new disk':
      for (const path of disk.paths.filter((it) => it.includes('/version-2/'))) {
        await disk.run(disk.remove(path));
      }
      await checkpoints.setAside(null);
      break;
  }
  return { disk, checkpoints };
}

/** Returns the `version-2` directories of a server. */
export function dirsOf(config: Config): readonly string[] {
  const { snapDir, logDir } = dataDirectories(config);
  return [...new Set([snapDir, logDir])];
}

/** Returns the files directly in these directories. Those of one kind are in the order of age. */
export function filesIn(disk: SimDisk, dirs: readonly string[]): string[] {
  return disk.paths
    .filter((path) => dirs.includes(path.slice(0, path.lastIndexOf('/'))))
    .sort((a, b) => a.length - b.length);
}

export function kindOfFile(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return /^(log|snapshot|witness)\./.exec(name)?.[1] ?? name;
}

/** The end of a log is preallocated, and is not drawn. */
function offsetIn(bytes: Buffer, random: Random): number {
  return random.below(bytes.findLastIndex((byte) => byte !== 0) + 1);
}

function harmed(
  bytes: Buffer,
  harm: Exclude<(typeof HARMS)[number], 'lost' | 'read error'>,
  random: Random,
): Buffer {
  const at = offsetIn(bytes, random);
  if (bytes.length === 0) return bytes;
  switch (harm) {
    case 'flipped bit':
      bytes[at]! ^= 1 << random.below(8);
      return bytes;
    case 'zeroed block': {
      const blockBytes = random.pick([8, 512, 4096]);
      const start = at - (at % blockBytes);
      return bytes.fill(0, start, Math.min(start + blockBytes, bytes.length));
    }
    case 'truncated':
      return bytes.subarray(0, at);
    case 'empty':
      return bytes.subarray(0, 0);
  }
}
