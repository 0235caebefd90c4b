import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { pathText } from '../../../../protocol/path-bytes.ts';
import type { EncodedOp } from '../../../../storage/txn/encoded-txn.ts';
import { CONTAINER_OWNER, ttlOwner } from '../../../../storage/txn/ephemeral-type.ts';
import {
  DIGEST_VERSION,
  decodeTxn,
  type Txn,
  type TxnOp,
} from '../../../../storage/txn/txn-codec.ts';
import { TxnScanner } from '../../../../storage/txn/txn-scanner.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { randomTxn } from '../random-txns.ts';
import { create, logged, newTree, txn } from '../tree-txns.ts';

function scannedOp(op: EncodedOp): object {
  const { type, data, acl, value, owner } = op;
  return { type, path: pathText(op), data, acl, value, owner };
}

/** Returns what `scannedOp` must return for a decoded operation. */
function decodedOp({ type, body }: TxnOp, { header }: Txn): object {
  const fields = { ...body } as Record<string, never>;
  const { path, data, acl, parentCVersion, version, err, timeOut, ephemeral, ttl } = fields;
  let owner = ephemeral ? header.clientId : INT64_ZERO;
  if (type === OpCode.createContainer) owner = CONTAINER_OWNER;
  if (ttl !== undefined) owner = ttlOwner(ttl);
  const value = parentCVersion ?? version ?? err ?? timeOut ?? 0;
  return { type, path: path ?? '', data: data ?? null, acl: acl ?? null, value, owner };
}

function decoded(bytes: Buffer): object {
  const { txn, digest } = decodeTxn(new JuteReader({ maxBufferBytes: 0x7fff_ffff }).reset(bytes));
  let ops: readonly TxnOp[] = txn.type === OpCode.multi ? txn.body.ops : [];
  if (txn.type === OpCode.closeSession) {
    ops = (txn.body?.paths2Delete ?? []).map((path) => ({ type: OpCode.delete, body: { path } }));
  }
  return {
    header: txn.header,
    ops: [txn, ...ops].map((op) => decodedOp(op, txn)),
    digest: digest?.version === DIGEST_VERSION ? digest.treeDigest : null,
  };
}

function outcome(run: () => object): object | string {
  try {
    return run();
  } catch (error) {
    return String(error);
  }
}

/** Returns the bytes unchanged, cut, or with other values in some places. */
function damaged(random: Random, bytes: Buffer): Buffer {
  if (random.chance(20)) return bytes.subarray(0, random.below(bytes.length));
  for (let left = random.below(3); left > 0; left--) {
    const at = random.between(28, Math.min(bytes.length, 120) - 1);
    bytes[at] = random.pick([0, 1, 2, 5, 13, 14, 0x80, 0xff, random.below(256)]);
  }
  return bytes;
}

test('TxnScanner finds what decodeTxn finds, and fails as it does', () => {
  const scanner = new TxnScanner();
  const counts = { read: 0, failed: 0 };
  for (let seed = 0; seed < 6000; seed++) {
    const random = new Random(seed);
    const original = randomTxn(random, seed + 1, ['/', '/a', '/a/b', '/é'], undefined, 300);
    const digest = random.chance(50) ? { hi: seed, lo: -1 } : null;
    const bytes = damaged(random, bytesOfTxn(original, digest));
    const expected = outcome(() => decoded(bytes));
    const found = outcome(() => {
      const { header, op, ops, digest } = scanner.scan(bytes);
      return { header, ops: [op, ...ops].map(scannedOp), digest };
    });
    assert.deepEqual(found, expected, `seed ${seed}`);
    counts[typeof expected === 'string' ? 'failed' : 'read'] += 1;
  }
  assert(counts.read > 1000 && counts.failed > 1000, JSON.stringify(counts));
});

test('a tree stores UTF-8 when the path of a transaction is not', () => {
  const bytes = bytesOfTxn(txn(1, create('/aX', { data: Buffer.from('data') })));
  bytes[bytes.indexOf('X', 32)] = 0xff;
  const tree = newTree();
  tree.apply(new TxnScanner().scan(bytes));
  const expected = newTree();
  expected.apply(logged(1, create('/a\ufffd', { data: Buffer.from('data') })));
  assert.equal(String(tree.data(tree.find('/a\ufffd'))), 'data');
  assert.deepEqual(tree.digest, expected.digest);
});
