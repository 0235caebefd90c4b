import { isEphemeralNode, type NodeStat } from '../../../client/node-stat.ts';
import type { WallClock } from '../../output/output.ts';
import { hexText } from '../../output/value-text.ts';
import type { WalkEntry } from './read-tree.ts';

/** Returns a Stat for JSON, under ZooKeeper's names. */
export function statJson(stat: NodeStat, time: WallClock): Record<string, unknown> {
  return {
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    czxid: hexText(stat.czxid),
    mzxid: hexText(stat.mzxid),
    pzxid: hexText(stat.pzxid),
    ctime: time.format(stat.ctimeMs),
    mtime: time.format(stat.mtimeMs),
    ephemeralOwner: hexText(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}

/** Returns a step of a walk for JSON: the path with the Stat, or with `denied`. */
export function entryJson(entry: WalkEntry, time: WallClock): Record<string, unknown> {
  const { path } = entry;
  return entry.kind === 'node' ? { path, ...statJson(entry.stat, time) } : { path, denied: true };
}

/** Returns the columns of `ls --long` after the name, as scripts read them. */
export function statColumns(stat: NodeStat, time: WallClock): readonly string[] {
  return [
    `${stat.dataLength} B`,
    `version ${stat.version}`,
    `children ${stat.numChildren}`,
    time.format(stat.mtimeMs),
    isEphemeralNode(stat) ? `ephemeral of ${hexText(stat.ephemeralOwner)}` : '',
  ];
}
