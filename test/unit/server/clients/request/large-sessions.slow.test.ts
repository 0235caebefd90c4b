/** Closing of sessions that own more ephemerals than one txn can list. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JuteReader } from 'jute-ts';
import type { ConnectResponse } from '../../../../../protocol/client-codec.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { decodeTxn, type Txn } from '../../../../../storage/txn/txn-codec.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import type { NetworkClient } from '../../../../sim/network-client.ts';
import { create, multi, onPath, read, remove } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const EPHEMERAL = { flags: 1 };
const CLOSE = { op: OpCode.closeSession };
const LIMITS = { juteMaxBufferBytes: 4000, juteMaxBufferExtraBytes: 4000 };
const MAX_TXN_BYTES = 8000;
const COUNT = 50;
const TIMEOUT_MS = 10_000;

type Fixture = {
  readonly server: InProcessServer;
  readonly owner: NetworkClient;
  readonly credentials: ConnectResponse;
  readonly other: NetworkClient;
  /** Txns that were logged after the ephemerals of the owner were created. */
  readonly txns: readonly { readonly bytes: number; readonly txn: Txn }[];
};

async function start(count = COUNT, config: object = LIMITS): Promise<Fixture> {
  const server = await InProcessServer.start({ config: { ...config, audit: { directory: null } } });
  const owner = server.client();
  const credentials = owner.handshake({ timeOutMs: TIMEOUT_MS });
  assert.ok(credentials !== undefined);
  const other = server.session({ timeOutMs: 10 * TIMEOUT_MS });
  other.request(create('/p'));
  for (let i = 0; i < count; i++) {
    assert.equal(owner.request(create(pathOf(i), EPHEMERAL)).err, ErrorCode.OK);
  }
  const txns: { bytes: number; txn: Txn }[] = [];
  const { replica } = server.peer;
  const append = replica.append.bind(replica);
  replica.append = (zxid, bytes) => {
    txns.push({ bytes: bytes.length, ...decodeTxn(new JuteReader().reset(Buffer.from(bytes))) });
    append(zxid, bytes);
  };
  return { server, owner, credentials, other, txns };
}

function pathOf(i: number): string {
  return `/p/${'n'.repeat(300)}-${i}`;
}

function childCount({ other }: Fixture): number {
  return other.request(onPath(OpCode.getAllChildrenNumber, '/p')).body.readInt();
}

function typesOf({ txns }: Fixture): number[] {
  return txns.map(({ txn }) => txn.type);
}

/** Number of ephemerals with which the end of a session is prepared in steps. */
const MANY = 2500;

for (const [count, listed] of [
  [25, 25],
  [26, 0],
  [COUNT, 0],
] as const) {
  test(`one txn within the limit closes a session with ${count} ephemerals, and lists ${listed}`, async () => {
    const f = await start(count);
    assert.equal(f.owner.request(CLOSE).err, ErrorCode.OK);
    assert.equal(childCount(f), 0);
    const [{ bytes, txn } = assert.fail(), ...others] = f.txns;
    assert.deepEqual(others, []);
    assert.ok(txn.type === OpCode.closeSession && bytes <= MAX_TXN_BYTES);
    assert.equal(txn.body?.paths2Delete?.length, listed);
    const deletions = f.server.audited.filter(({ operation }) => operation.startsWith('ephemeral'));
    assert.equal(deletions.length, count);
    // Recovery compares the digests in the log with the tree.
    const again = await f.server.crashAndRestart();
    assert.equal(again.log.lines.filter(({ level }) => level !== 'info').length, 0);
    assert.equal(childCount({ ...f, other: again.session() }), 0);
  });
}

test('earlier writes are applied and reads are answered while the end of a session is prepared', async () => {
  const f = await start(MANY, {});
  const reader = f.server.session();
  const before = f.txns.length;
  f.owner.send(multi(OpCode.multi, [remove(pathOf(MANY - 1)), create('/reuses-the-slot')]));
  f.owner.send(create('/p/last', EPHEMERAL));
  f.owner.send(CLOSE);
  f.server.turn();
  reader.send(onPath(OpCode.getAllChildrenNumber, '/p'));
  while (reader.take().length === 0) assert.ok(f.server.turn());
  assert.deepEqual(typesOf(f).slice(before), [OpCode.multi, OpCode.create]);
  f.server.settle();
  assert.deepEqual(typesOf(f).slice(before), [OpCode.multi, OpCode.create, OpCode.closeSession]);
  const { tree } = f.server.peer.replica.database;
  assert.equal(tree.ephemeralCount, 0);
  assert.ok(tree.find('/reuses-the-slot') >= 0);
  const again = await f.server.crashAndRestart();
  assert.equal(again.recovery.digestMismatchCount, 0);
});

test('after a crash in any turn of its end, a session has all its ephemerals or has expired', async () => {
  const outcomes = new Set<string>();
  for (let turns = 1; !outcomes.has('expired with 0'); turns += 2) {
    assert.ok(turns < 50, [...outcomes].join());
    const f = await start(MANY, LIMITS);
    f.owner.send(CLOSE);
    for (let i = 0; i < turns; i++) f.server.turn();
    const again = await f.server.crashAndRestart();
    const { sessionId, passwd } = f.credentials;
    const answer = again.client().handshake({ sessionId, passwd: Buffer.from(passwd ?? []) });
    const count = childCount({ ...f, other: again.session() });
    outcomes.add(`${answer?.timeOut === 0 ? 'expired' : 'alive'} with ${count}`);
  }
  assert.deepEqual([...outcomes], [`alive with ${MANY}`, 'expired with 0']);
});

test('a large session expires, and its client receives «expired» after its ephemerals are deleted', async () => {
  const f = await start();
  const { sessionId, passwd } = f.credentials;
  f.server.advance(3 * TIMEOUT_MS);
  assert.deepEqual(typesOf(f), [OpCode.closeSession]);
  assert.equal(childCount(f), 0);
  assert.equal(
    f.server.client().handshake({ sessionId, passwd: Buffer.from(passwd ?? []) })?.timeOut,
    0,
  );
});

test('no request remains when a client disconnects while its large session is closed', async () => {
  const f = await start(MANY);
  f.owner.send(CLOSE);
  f.server.turn();
  f.owner.connection.reset();
  f.server.settle();
  assert.equal(f.txns.at(-1)?.txn.type, OpCode.closeSession);
  assert.equal(f.other.request(read(OpCode.exists, '/p')).err, ErrorCode.OK);
  const connection = f.server.connect();
  connection.send(Buffer.from('srvr'));
  f.server.settle();
  assert.match(connection.take().toString(), /^Outstanding: 0$/m);
});

// -- in an ensemble -------------------------------------------------------------------------------

async function ownerOf(script: EnsembleScript, sid: number): Promise<ScriptClient> {
  const owner = await script.session(sid, { timeOutMs: TIMEOUT_MS });
  for (let i = 0; i < COUNT; i++) {
    const path = `/${'n'.repeat(300)}-${i}`;
    assert.equal(await owner.errorOf(create(path, EPHEMERAL)), ErrorCode.OK);
  }
  return owner;
}

function ephemeralCounts(script: EnsembleScript): (number | undefined)[] {
  return script.ensemble.members.map(({ peer }) => peer?.replica.database.tree.ephemeralCount);
}

test('a large session can be closed over every server of an ensemble', async () => {
  const script = await EnsembleScript.start({ observerCount: 1, config: LIMITS });
  for (const sid of script.sids) {
    const owner = await ownerOf(script, sid);
    assert.equal(await owner.errorOf(CLOSE), ErrorCode.OK, `server ${sid}`);
    await script.run(100);
    assert.deepEqual(ephemeralCounts(script), [0, 0, 0, 0]);
  }
  for (const { peer } of script.ensemble.members) {
    assert.equal(peer?.metrics.digest_mismatches_count.value, 0);
  }
});
