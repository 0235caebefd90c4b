import assert from 'node:assert/strict';
import { fourLetterWord } from './four-letter-word.ts';

/** A server whose memory is full needs seconds for its reply. */
const TIMEOUT_MS = 30_000;

/** Resolves with a number of `mntr`, such as `zk_znode_count`. Rejects if the server lacks it. */
export async function metric(port: number, name: string): Promise<number> {
  const text = await fourLetterWord(port, 'mntr', TIMEOUT_MS);
  const value = new RegExp(`^${name}\t(.*)$`, 'm').exec(text)?.[1];
  assert(value !== undefined, `mntr of port ${port} lacks ${name}: ${text.slice(0, 200)}`);
  return Number(value);
}
