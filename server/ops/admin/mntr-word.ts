import { int64ToHex } from '../../../protocol/int64.ts';
import type { ShownNames } from '../../metrics/shown-names.ts';
import type { ServingStatus } from '../../server-status.ts';
import { int64ToDecimal, javaDouble } from './java-format.ts';

/**
 * Renders `mntr`: one line for each value, for monitoring. The order of the lines has no meaning.
 */
export function mntrWord(status: ServingStatus, names: ShownNames): string {
  const lines = [`zk_version\t${status.version}\n`, `zk_server_state\t${status.mode}\n`];
  const { member } = status;
  if (member !== null) lines.push(`zk_peer_state\t${member.peerState}\n`);
  if (member !== null && member.observerMasterId !== null) {
    lines.push(`zk_observer_master_id\t${member.observerMasterId}\n`);
  }
  const keys = new Set<string>();
  status.metrics.dump((name, value, kind) => {
    let key = plainKey(name);
    // The name of a znode can equal the escaped name of another znode.
    while (keys.has(key)) key = `_${key}`;
    keys.add(key);
    lines.push(`zk_${key}\t${kind === 'double' ? javaDouble(value) : value}\n`);
  }, names);
  return lines.join('');
}

/**
 * Returns the name of a metric as one word that collectors accept: letters, digits and `_`, and
 * after the first character also `.` and `-`. Other characters become `_` and their hexadecimal
 * code.
 *
 * deviates: Apache's server copies the names of znodes as they are. Telegraf then reports nothing.
 */
function plainKey(name: string): string {
  return name.replace(/^\W|[^\w.-]/g, (character) => `_${character.charCodeAt(0).toString(16)}`);
}

/** Renders `hash`: digests of the tree at zxids divisible by 128, for comparing two servers. */
export function hashWord(status: ServingStatus): string {
  const lines: string[] = [];
  for (const { zxid, digest } of status.digests) {
    lines.push(`${int64ToHex(zxid)}: ${int64ToDecimal(digest)}\n`);
  }
  return lines.join('');
}
