/** Compares the manifest with what the store has. */

import { basename } from 'node:path';
import { compareInt64, INT64_ZERO, int64FromHex } from '../protocol/int64.ts';
import type { Zxid } from '../protocol/zxid.ts';
import { isBackupError } from './backup-error.ts';
import type { Damage } from './copy/copy-context.ts';
import type { BackupWriter } from './store/backup-writer.ts';
import type { Catalog } from './store/catalog.ts';
import { checkedChunks, incomplete, readPart } from './store/checksum.ts';
import { type BackupFile, newestRestorable } from './store/manifest.ts';
import { KEY } from './store/manifest-codec.ts';

/** Returns the files that a restore of the newest state reads. */
async function newestChain(catalog: Catalog): Promise<BackupFile[]> {
  const zxid = newestRestorable(catalog.manifest);
  if (zxid === null) return [];
  for await (const base of catalog.basesOf(zxid)) return catalog.chain(base, zxid);
  return [];
}

/** Returns whether a restore of the newest state needs a damaged file, or a lost index page. */
export async function needsRepair(catalog: Catalog, damage: readonly Damage[]): Promise<boolean> {
  if (damage.length === 0 && catalog.lostPages.size === 0) return false;
  const chain = await newestChain(catalog);
  const from = chain[0]?.kind === 'snapshot' ? chain[0].firstZxid : INT64_ZERO;
  const keys = new Set(chain.map(({ key }) => key));
  return catalog.hasLost(from, null) || damage.some(({ file }) => keys.has(file.key));
}

/**
 * Checks the files of the newest state, which a person or a lifecycle rule can have removed.
 *
 * @param what 'content' reads them; 'sizes' needs only a listing
 */
export async function findDamage(catalog: Catalog, what: 'sizes' | 'content'): Promise<Damage[]> {
  const { store } = catalog;
  catalog.forgetPages();
  const chain = await newestChain(catalog);
  if (chain.length === 0) return [];
  const sequence = chain.reduce((min, { key }) => Math.min(min, sequenceOf(key)), Infinity);
  const listed = await store.list({ sequence, zxid: chain[0]!.firstZxid });
  const sizes = new Map(listed.map(({ key, bytes }) => [key, bytes]));
  const damage: Damage[] = [];
  for (const file of chain) {
    try {
      const bytes = sizes.get(file.key);
      if (bytes !== undefined && bytes < file.bytes) throw incomplete(store, file, bytes);
      if (what === 'content') for await (const _ of checkedChunks(store, file));
      else if (bytes === undefined) await readPart(store, file, file.bytes - 1, 1);
    } catch (error) {
      if (!isBackupError(error, 'DAMAGED')) throw error;
      damage.push({ file, problem: error.message });
    }
  }
  return damage;
}

/**
 * Declares as garbage what interrupted runs have left. It is removed only after the caller's
 * commit, which keeps every other writer from committing what it has written so far.
 */
export async function sweep(writer: BackupWriter): Promise<void> {
  const { catalog, manifest } = writer;
  const isWhole = manifest.pages.length === 0 || manifest.sweptSequence === 0;
  const zxid = isWhole ? INT64_ZERO : (manifest.files[0]?.firstZxid ?? INT64_ZERO);
  const listed = await catalog.store.list({ sequence: manifest.sweptSequence, zxid });
  const zxids = listed.flatMap(({ key }) => zxidOf(key) ?? []);
  const files = zxids.length === 0 ? [] : await catalog.files(zxids.sort(compareInt64)[0]);
  const sizes = new Map([...files, ...manifest.pages].map(({ key, bytes }) => [key, bytes]));
  const garbage = new Set(manifest.garbage);
  for (const { key, bytes } of listed) {
    const first = zxidOf(key);
    // Other programs leave files, too, and a lost page can be put back.
    if (!KEY.test(key) || (first !== undefined && catalog.hasLost(first, first))) continue;
    const named = sizes.get(key);
    if (named === undefined) garbage.add(key);
    else if (bytes > named && key.startsWith('log.')) await catalog.store.trim(key, named);
  }
  writer.set({ garbage: [...garbage], sweptSequence: manifest.sequence });
}

function zxidOf(key: string): Zxid | undefined {
  return int64FromHex(basename(key).split('.')[1] ?? '');
}

/** Returns the sequence number with which a key of a bucket begins; 0 for a key of a folder. */
function sequenceOf(key: string): number {
  return Number.parseInt(key, 10) || 0;
}
