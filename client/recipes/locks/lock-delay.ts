/**
 * Chubby's lock-delay. A holder creates a persistent znode beside its own, and its release deletes
 * both. A contender whose turn has come and that finds such a znode waits for the time in its name.
 * The name has no sequence number, so kazoo ignores it, and Curator sorts it after all contenders.
 */
import { ErrorCode, isZkError, MultiError, type MultiOp, type NodeStat } from '../../index.ts';
import { childPath, nullIf, repeat } from '../requests.ts';
import { sleep } from '../waiting.ts';
import type { Candidacy } from './candidacy.ts';
import { LockLostError } from './held.ts';

/** A day. The limit keeps a delay within the range of timers. */
export const MAX_LOCK_DELAY_MS = 86_400_000;

const DELAY_NODE = /^delay-(exclusive|shared)-[0-9a-f]+-[0-9a-f]+-(\d{1,8})ms$/;

/** Creates the znode that makes later contenders wait if this candidate vanishes as the holder. */
export async function announceDelay(candidacy: Candidacy, delayMs: number): Promise<void> {
  const { client, rules, signal } = candidacy;
  const kind = rules.isExclusive ? 'exclusive' : 'shared';
  const path = childPath(rules.path, `delay-${kind}-${candidacy.id}-${delayMs}ms`);
  const ops: readonly MultiOp[] = [
    { kind: 'check', path: candidacy.node.path },
    { kind: 'create', path, data: '', acl: rules.acl ?? client.defaultAcl },
  ];
  candidacy.delayNode = path;
  try {
    await repeat(client, () => client.multi(ops), signal);
  } catch (error) {
    if (!(error instanceof MultiError)) throw error;
    if (error.code === ErrorCode.NONODE) throw new LockLostError(rules.path, 'deleted');
    if (error.code !== ErrorCode.NODEEXISTS) throw error;
  }
}

/**
 * Waits for the delays of vanished holders, and deletes their znodes. Resolves with false if a
 * delay is not over and the candidate does not wait.
 *
 * @param children a listing in which no contender ahead excludes the candidate
 */
export async function awaitDelays(
  candidacy: Candidacy,
  children: readonly string[],
  options: { readonly waits: boolean },
): Promise<boolean> {
  const { client, rules, signal } = candidacy;
  const delays: { readonly path: string; readonly delayMs: number }[] = [];
  for (const name of children) {
    if (!rules.isExclusive && name.startsWith('delay-shared')) continue;
    const [, kind, delay] = DELAY_NODE.exec(name) ?? [];
    if (kind !== undefined) {
      delays.push({ path: childPath(rules.path, name), delayMs: Number(delay) });
    }
  }
  if (delays.length === 0) return true;
  const remaining = delays.map(async (it) => it.delayMs - (await elapsedMs(candidacy, it.path)));
  const remainingMs = Math.max(...(await Promise.all(remaining)));
  if (remainingMs > 0) {
    if (!options.waits) return false;
    await sleep(client, remainingMs, signal);
  }
  for (const { path } of delays) {
    await repeat(client, () => nullIf(ErrorCode.NONODE, client.delete(path)), signal);
  }
  return true;
}

/**
 * Resolves with a lower bound of the time since the holder vanished. No server records that moment,
 * so the first contender that notices it changes the delay's znode, and later ones count from its
 * mtime. Only times of one leader are compared.
 */
async function elapsedMs(candidacy: Candidacy, path: string): Promise<number> {
  const { client, signal } = candidacy;
  const own = candidacy.node.stat;
  const stat: NodeStat | null = await repeat(client, () => client.exists(path), signal);
  if (stat === null) return Number.POSITIVE_INFINITY;
  if (stat.version > 0 && stat.mzxid.hi >= own.czxid.hi) {
    // Both times are rounded down.
    return stat.mzxid.hi === own.czxid.hi ? Math.max(0, own.ctimeMs - stat.mtimeMs - 1) : 0;
  }
  try {
    await repeat(client, () => client.setData(path, '', stat.version), signal);
  } catch (error) {
    const harmless: readonly number[] = [ErrorCode.BADVERSION, ErrorCode.NONODE, ErrorCode.NOAUTH];
    if (!isZkError(error) || !harmless.includes(error.code)) throw error;
  }
  return 0;
}
