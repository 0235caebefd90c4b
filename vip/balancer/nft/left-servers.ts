import { runLine } from '../../kernel/command-shell.ts';
import type { LeftFencePorts } from '../../kernel/left-fences.ts';
import { SERVERS_TABLE } from './nft-table.ts';

/**
 * Removes the tables that an agent which was killed has left, if no other process uses them. Needed
 * when the configuration has no virtual servers any more. Resolves with their names.
 */
export async function removeLeftServers({
  nft,
  locks,
}: Pick<LeftFencePorts, 'nft' | 'locks'>): Promise<readonly string[]> {
  const tables = (await runLine(nft, 'list tables')) ?? '';
  const left = [...tables.matchAll(/^table (\S+ \S+)$/gm)]
    .map(([, table = '']) => table)
    .filter((table) => table.endsWith(` ${SERVERS_TABLE}`));
  if (left.length === 0 || (await locks.take(SERVERS_TABLE)) !== null) return [];
  await runLine(nft, left.map((table) => `delete table ${table}`).join('; '));
  locks.release(SERVERS_TABLE);
  return left;
}
