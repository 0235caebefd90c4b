import { parseConnectString } from '../../client/connect-string.ts';
import { isBelow } from '../../lib/text/znode-path.ts';
import { ZOOKEEPER_PATH } from '../../protocol/path.ts';
import type { Target } from '../command/context.ts';

/** Returns the chroot of a target; empty if it has none. */
export function chrootOf({ connectString }: Pick<Target, 'connectString'>): string {
  return connectString ? parseConnectString(connectString).chroot : '';
}

/** Returns whether a znode belongs to the server: /zookeeper and its descendants. */
export function isReserved(path: string, target: Pick<Target, 'connectString'>): boolean {
  return isBelow(chrootOf(target) + path, ZOOKEEPER_PATH);
}
