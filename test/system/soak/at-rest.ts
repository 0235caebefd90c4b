/** What the members hold without clients. It must be the same before and after the load. */
import { Violation } from './checks/violation.ts';
import type { OpenFiles } from './member.ts';
import type { Members } from './members.ts';

/** Values of `mntr` when its own connection is the only one. */
const AT_REST: Readonly<Record<string, number>> = {
  zk_num_alive_connections: 1,
  zk_global_sessions: 0,
  zk_ephemerals_count: 0,
  zk_watch_count: 0,
  zk_outstanding_requests: 0,
  zk_digest_mismatches_count: 0,
};
/**
 * Files that a server opens once it has data or another role: the log, LMDB and its thread, and a
 * link to a further member.
 */
const FURTHER_FILES = 24;

/** Resolves when the members have no clients, and nothing that clients leave behind. */
export function untilAtRest(members: Members): Promise<void> {
  return members.until('AtRest', async () => {
    const sizes = new Set<string>();
    for (const member of members.all) {
      const figures = await member.figures();
      for (const [key, expected] of Object.entries(AT_REST)) {
        const value = figures.get(key);
        if (Number(value) === expected) continue;
        return `server ${member.sid} has ${key} ${value}, in place of ${expected}`;
      }
      sizes.add(
        `${figures.get('zk_znode_count')} znodes of ${figures.get('zk_approximate_data_size')} bytes`,
      );
    }
    return sizes.size === 1 ? null : `the members differ: ${[...sizes].join(', ')}`;
  });
}

/** Resolves when no member has more files than at the start. */
export function untilFilesAreFreed(members: Members, start: readonly OpenFiles[]): Promise<void> {
  return members.until('OpenFiles', () => {
    for (const [index, member] of members.all.entries()) {
      const [before, now] = [start[index]!, member.openFiles(members.peerPorts)];
      if (now.sockets <= before.sockets && now.all <= before.all + FURTHER_FILES) continue;
      const show = ({ all, sockets }: OpenFiles): string =>
        `${all} files, ${sockets} of them sockets that lead to no member`;
      return `server ${member.sid} has ${show(now)}; at the start it had ${show(before)}`;
    }
    return null;
  });
}

/** Returns the reads that socket threads have answered. Throws if a member lacks threads. */
export async function countThreadReads(members: Members, socketThreads: number): Promise<number> {
  let count = 0;
  for (const member of members.all) {
    const figures = await member.figures();
    const threads = figures.get('zk_socket_thread_count');
    if (threads !== undefined && Number(threads) !== socketThreads) {
      throw new Violation('Process', `server ${member.sid} has ${threads} socket threads`);
    }
    count += Number(figures.get('zk_socket_thread_read_count') ?? 0);
  }
  return count;
}
