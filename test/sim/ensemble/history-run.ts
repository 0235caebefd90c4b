import { JuteReader } from 'jute-ts';
import { Chroot } from '../../../client/chroot.ts';
import { multi } from '../../../client/multi.ts';
import {
  HistoryCache,
  type HistoryLimits,
  openFileHistory,
} from '../../../history/files/file-history.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { compareInt64, int64Key } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { QuorumPeer } from '../../../server/quorum-peer.ts';
import { dataDirectories, findDataFiles } from '../../../storage/files/data-directories.ts';
import type { StoredHistory } from '../../../storage/history-types.ts';
import { decodeTxn, type Txn } from '../../../storage/txn/txn-codec.ts';
import { Random } from '../../support/random.ts';
import { drawNames, drawValueBytes } from '../../support/shapes.ts';
import * as request from '../../support/vectors/requests.ts';
import { HistoryModel } from '../../unit/history/files/history-model.ts';
import { EnsembleScript, type ScriptClient } from '../../unit/server/ensemble-script.ts';
import { SimScratch } from '../scratch.ts';
import { SIM_GZIP } from '../sim-gzip.ts';

const DIRECTORIES = dataDirectories({ dataDir: '/data', dataLogDir: '/data' });
/** Rows of the history have a limit of bytes, which is small in some runs. */
const MAX_VALUE_BYTES = 512;
/** Each list lets every client do everything, so that no write is refused for it. */
const ACLS: readonly (readonly ACL[])[] = ['', 'ann:x', 'bob:y'].map((id) =>
  id === '' ? OPEN_ACL_UNSAFE : [...OPEN_ACL_UNSAFE, { perms: 1, id: { scheme: 'digest', id } }],
);

/**
 * An ensemble in virtual time with random writes, restarts, snapshots, purges and changes of the
 * leader. It provides each member's history, and the model that the history must equal.
 */
export class HistoryRun {
  readonly script: EnsembleScript;
  readonly random: Random;
  /** Each proposal by zxid, with the zxid before it in the history of its leader. */
  readonly #proposals = new Map<string, { readonly txn: Txn; readonly previous: Zxid }>();
  readonly #caches = new Map<number, HistoryCache>();
  readonly #limits: HistoryLimits;
  /** Few names, so that paths are used again. One is a prefix of another. */
  readonly #names: readonly string[];
  #clients: ScriptClient[] = [];

  private constructor(seed: number) {
    const random = new Random(seed);
    this.random = random;
    const [name, other] = drawNames(random, 2);
    this.#names = [name!, `${name}-b`, other!];
    const settings = {
      extendedTypesEnabled: true,
      'znode.container.checkIntervalMs': 300,
      'closeSessionTxn.enabled': random.chance(70),
      'snapshot.compression.method': random.pick(['', 'gz', 'snappy']),
      // Few, so that a member that was down receives a snapshot.
      commitLogCount: random.pick([5, 500]),
      snapshotSizeFactor: -1,
    };
    const config = { txnLogSizeLimitBytes: random.pick([null, 2048]) };
    this.script = EnsembleScript.make({ settings, config }, seed, (_, peer) => this.#record(peer));
    this.#limits = {
      blockBytes: random.pick([300, 1 << 20]),
      pageBytes: random.pick([4000, 1 << 20]),
      batchBytes: random.pick([20, 1 << 20]),
      searchBytes: seed % 2 === 0 ? 0 : Number.NEGATIVE_INFINITY,
    };
  }

  static async start(seed: number): Promise<HistoryRun> {
    const run = new HistoryRun(seed);
    await run.settle();
    return run;
  }

  /** Takes random steps, and then waits until all members serve. */
  async play(stepCount: number): Promise<void> {
    const { random, script } = this;
    for (let step = 0; step < stepCount; step++) {
      await random.weighted<() => Promise<unknown>>([
        [80, async () => (await this.client()).ask(this.#write())],
        [3, async () => (await this.client()).ask({ op: OpCode.closeSession })],
        [1, async () => this.#clients.pop()?.disconnect()],
        [4, () => script.run(random.between(100, 900))],
        [5, () => this.#snapshot(random.pick(this.#serving))],
        [2, () => this.#purge(random.pick(this.#serving))],
        [3, () => this.#stopOrStart()],
      ])();
    }
    await this.settle();
  }

  /** Starts all members, and waits until they serve. */
  async settle(): Promise<void> {
    const { script } = this;
    script.ensemble.start();
    await script.until(() => this.#serving.length === script.sids.length);
  }

  /** Returns one of a few clients with a session. */
  async client(): Promise<ScriptClient> {
    for (;;) {
      this.#clients = this.#clients.filter((client) => !client.isClosed);
      if (this.#clients.length >= 3) return this.random.pick(this.#clients);
      await this.script.until(() => this.#serving.length >= 2);
      const client = this.script.client(this.random.pick(this.#serving));
      if ((await client.handshake({ timeOutMs: 2000 })) !== null) this.#clients.push(client);
    }
  }

  /** Opens the history of a serving member, with a cache that outlives its restarts. */
  storedHistory(sid: number): Promise<StoredHistory> {
    const cache = this.#caches.get(sid) ?? new HistoryCache();
    this.#caches.set(sid, cache);
    const committedZxid = this.#peer(sid).replica.database.lastProcessedZxid;
    return openFileHistory(
      { directories: DIRECTORIES, committedZxid, cache, limits: this.#limits },
      {
        disk: this.script.ensemble.member(sid).disk,
        gzip: SIM_GZIP,
        openScratch: new SimScratch().open,
      },
    );
  }

  /** Returns the model of all that any serving member has committed. */
  model(): HistoryModel {
    const zxids = this.#serving.map((sid) => this.#peer(sid).replica.database.lastTxnZxid);
    const txns: Txn[] = [];
    for (let zxid = zxids.sort(compareInt64).at(-1)!; zxid.lo !== 0;) {
      const { txn, previous } = this.#proposals.get(int64Key(zxid))!;
      txns.push(txn);
      zxid = previous;
    }
    return new HistoryModel(txns.reverse());
  }

  get #serving(): number[] {
    return this.script.sids.filter((sid) => this.script.modeOf(sid) !== null);
  }

  #peer(sid: number): QuorumPeer {
    return this.script.ensemble.member(sid).peer!;
  }

  #record({ replica }: QuorumPeer): void {
    const append = replica.append.bind(replica);
    replica.append = (zxid, bytes) => {
      // The leader is the first to append a transaction.
      if (!this.#proposals.has(int64Key(zxid))) {
        const { txn } = decodeTxn(new JuteReader().reset(Buffer.from(bytes)));
        const previous = zxid.lo === 1 ? replica.database.lastTxnZxid : replica.lastZxid;
        this.#proposals.set(int64Key(zxid), { txn, previous });
      }
      append(zxid, bytes);
    };
  }

  #write(): request.Operation {
    const { random } = this;
    if (random.chance(10)) return request.setAcl(this.#path(), random.pick(ACLS));
    if (random.chance(10)) return this.#raise();
    if (random.chance(3)) return this.#emptyContainer();
    if (random.chance(75)) return this.#operation();
    const parts = Array.from({ length: random.between(1, 3) }, () => this.#operation());
    // A multi that changes one znode several times.
    const path = `/m${random.below(2)}`;
    if (random.chance(40)) {
      parts.push(request.create(path), request.setData(path, this.#data()), request.remove(path));
    }
    return request.multi(OpCode.multi, parts);
  }

  /** Random paths rarely leave a container that has had a child, which the leader deletes. */
  #emptyContainer(): request.Operation {
    const container = { op: OpCode.createContainer, flags: CreateMode.CONTAINER };
    const parts = [request.create('/c', container), request.create('/c/a'), request.remove('/c/a')];
    return request.multi(OpCode.multi, parts);
  }

  #raise(): request.Operation {
    const { random } = this;
    const [path, kind] = [this.#path(), random.pick(['create', 'setData'] as const)];
    const ops = [
      { kind, path, data: this.#data(), minVersion: random.below(20) },
      { kind: 'raise', path, sequence: random.below(20) },
    ] as const;
    return request.fromClient(multi(ops, new Chroot('')));
  }

  #operation(): request.Operation {
    const { random } = this;
    const path = this.#path();
    const fields = { data: this.#data(), acl: random.pick(ACLS) };
    const container = { op: OpCode.createContainer, flags: CreateMode.CONTAINER };
    return random.weighted([
      [20, request.create(path, fields)],
      [8, request.create(path, { ...fields, flags: CreateMode.EPHEMERAL })],
      [4, request.create(path, { ...fields, flags: CreateMode.EPHEMERAL_SEQUENTIAL })],
      [8, request.create(path, { ...fields, ...container })],
      [4, request.createTtl(path, 200)],
      [25, request.setData(random.chance(5) ? '/' : path, fields.data)],
      [20, request.remove(path)],
    ]);
  }

  #path(): string {
    const length = this.random.pick([1, 1, 2, 2, 3]);
    return Array.from({ length }, () => `/${this.random.pick(this.#names)}`).join('');
  }

  #data(): string | null {
    const { random } = this;
    const bytes = drawValueBytes(random, MAX_VALUE_BYTES);
    return random.chance(20) ? null : ''.padEnd(bytes, `${random.next()}`);
  }

  async #snapshot(sid: number): Promise<void> {
    let isDone = false;
    const end = (): void => {
      isDone = true;
    };
    // A member refuses while its data may be uncommitted.
    this.#peer(sid).replica.takeSnapshot().then(end, end);
    await this.script.until(() => isDone);
  }

  /** Removes the older snapshots and the logs before the others, as Apache's purge does. */
  async #purge(sid: number): Promise<void> {
    const { disk } = this.script.ensemble.member(sid);
    const { logs, snapshots } = await findDataFiles(DIRECTORIES, disk);
    const oldest = snapshots.at(-2);
    if (oldest === undefined) return;
    // The server may need the logs after its checkpoint. It makes one when it stops.
    const member = this.script.ensemble.member(sid);
    if (this.#serving.length < this.script.sids.length) return;
    member.shutDown();
    await this.script.until(() => !member.isUp);
    const older = logs.filter(({ zxid }) => compareInt64(zxid, oldest.zxid) <= 0).slice(0, -1);
    for (const { path } of [...older, ...snapshots.slice(0, -2)]) {
      await member.disk.run(member.disk.remove(path));
    }
    await this.settle();
  }

  /** At most one member is down. A write is in flight when it stops. */
  async #stopOrStart(): Promise<void> {
    const { random, script } = this;
    if (this.#serving.length < script.sids.length) return this.settle();
    const sid = random.chance(60) ? script.inMode('leader') : random.pick(script.sids);
    (await this.client()).send(this.#write());
    await script.run(random.below(5));
    script.ensemble.member(sid).stop(random.pick(['kill', 'crash']));
    await script.run(100);
    await script.until(() => this.#serving.length === script.sids.length - 1);
  }
}
