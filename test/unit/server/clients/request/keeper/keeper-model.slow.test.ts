/** Random requests of ClickHouse Keeper on an ensemble, judged by `KeeperModel`. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { type Int64, JuteReader } from 'jute-ts';
import { ErrorCode, errorCodeName } from '../../../../../../protocol/error-code.ts';
import type { ACL } from '../../../../../../protocol/generated/data.ts';
import {
  compareInt64,
  INT64_ZERO,
  incrementInt64,
  int64Key,
} from '../../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../../protocol/op-code.ts';
import { Permission } from '../../../../../../protocol/permission.ts';
import { decodeTxn, type Txn } from '../../../../../../storage/txn/txn-codec.ts';
import {
  KeeperModel,
  ModelWatches,
  takesZxid,
  type Verdict,
  watchesOf,
} from '../../../../../support/keeper-model.ts';
import {
  decodeOutcome,
  encodeRequest,
  type KeeperRequest,
  type KeeperWrite,
  type Outcome,
} from '../../../../../support/keeper-requests.ts';
import { assertTxnOf } from '../../../../../support/keeper-txns.ts';
import { Random } from '../../../../../support/random.ts';
import {
  drawSubtreePaths,
  RandomKeeperRequests,
} from '../../../../../support/random-keeper-requests.ts';
import { auth, onPath } from '../../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../../ensemble-script.ts';

const SEEDS = Number(process.env['OKAPI_KEEPER_SEEDS'] ?? 4);
const ROUNDS = 100;
const TOP = '/top';
const ANN = `ann:${createHash('sha1').update('ann:secret').digest('base64')}`;

/** Ann may do everything. All others lack one permission. */
const ACLS: readonly (readonly ACL[])[] = (['READ', 'READ', 'CREATE', 'DELETE'] as const).map(
  (lacking) => [
    { perms: Permission.ALL, id: { scheme: 'digest', id: ANN } },
    { perms: Permission.ALL & ~Permission[lacking], id: { scheme: 'world', id: 'anyone' } },
  ],
);

/** Each must occur, or the seeds have not tested it. */
const CASES = [
  ...['', 'in a multi: '].flatMap((place) =>
    Object.entries({
      checkNotExists: 'unchanged NODEEXISTS NOAUTH',
      checkStat: 'unchanged NONODE BADVERSION NOAUTH',
      createIfNotExists: 'changed unchanged NONODE NOAUTH BADARGUMENTS NOCHILDRENFOREPHEMERALS',
      tryRemove: 'changed unchanged NOAUTH',
      removeRecursive: 'changed subtree unchanged NOTEMPTY NOAUTH',
    }).flatMap(([kind, ends]) => ends.split(' ').map((end) => `${place}${kind} ${end}`)),
  ),
  ...['', 'in a multiRead: '].flatMap((place) =>
    ['exists', 'getChildren2', 'filteredList', 'listWithStatAndData', 'listRecursive'].flatMap(
      (kind) => ['unchanged', 'NONODE', 'NOAUTH'].map((end) => `${place}${kind} ${end}`),
    ),
  ),
  'a write that depends on an uncommitted one',
  ...[1, 2, 3, 4].map((type) => `event ${type}`),
];

test(`replies, transactions, events and the tree are those of the model (${SEEDS} seeds)`, async () => {
  const reached = new Set<string>();
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const run = await JudgedEnsemble.start(seed, reached);
    const paths = drawSubtreePaths(random, TOP);
    const requests = new RandomKeeperRequests(random, { paths, acls: ACLS });
    for (let round = 0; round < ROUNDS; round++) {
      const draft = run.model.fork();
      const callers = random.chance(50) ? [random.pick(run.callers)] : run.callers;
      let zxid = run.lastZxid;
      const sent = Array.from({ length: random.between(1, 20) }, () => {
        const caller = random.pick(callers);
        const origin = { ...caller, zxid: incrementInt64(zxid), time: INT64_ZERO };
        const request = requests.next(draft, origin);
        draft.execute(request, origin);
        if (takesZxid(request)) zxid = origin.zxid;
        return { caller, request };
      });
      await run.judge(sent, `seed ${seed}, round ${round}`);
      if (round % 10 === 9) await run.judgeTree(`seed ${seed}, after round ${round}`);
    }
  }
  assert.deepEqual(
    CASES.filter((it) => !reached.has(it)),
    [],
  );
});

test("the cases of ClickHouse's own tests end as they do there, in the model and on the server", async () => {
  const { OK, BADARGUMENTS, NOTEMPTY, NOAUTH } = ErrorCode;
  const create = (path: string, flags = 0): KeeperWrite => ({
    kind: 'create',
    path,
    data: '',
    flags,
  });
  const remove = (path: string, limit: number): KeeperWrite => ({
    kind: 'removeRecursive',
    path,
    limit,
  });
  const tree = [create('/A'), create('/A/B'), create('/A/C', 1), create('/A/B/D', 1)];
  const deleteC: KeeperWrite = { kind: 'delete', path: '/A/C', version: -1 };
  const setB: KeeperWrite = { kind: 'setData', path: '/A/B', data: '', version: -1 };
  const guarded: KeeperWrite = { kind: 'create', path: '/A/E', data: '', acl: ACLS.at(-1)! };
  // The writes, and the end of the last.
  const cases: readonly (readonly [readonly KeeperWrite[], number])[] = [
    [[...tree, remove('/A', 3)], NOTEMPTY],
    [[...tree, remove('/A', 4)], OK],
    [[...tree, deleteC, remove('/A', 3)], OK],
    [[...tree, setB, remove('/A', 3)], NOTEMPTY],
    [[...tree, setB, remove('/A', 4)], OK],
    [[...tree, create('/A-'), create('/A-/bbbbbb'), remove('/A', 4)], OK],
    [[...tree, guarded, remove('/A', 5)], NOAUTH],
    ...['/keeper', '/keeper/with_child', '/keeper/api_version'].flatMap((path) =>
      [
        create(path),
        remove(path, 9),
        { kind: 'createIfNotExists', path, data: '' } as const,
        { kind: 'tryRemove', path, version: -1 } as const,
      ].map((op) => [[op], BADARGUMENTS] as const),
    ),
    [[create('/keeper_map'), create('/keepe'), create('/keeper1'), create('/keeper1/test')], OK],
    ...['/', '/zookeeper', '/zookeeper/quota', '/zookeeper/config'].map(
      (path) => [[remove(path, 9)], BADARGUMENTS] as const,
    ),
  ];
  const run = await JudgedEnsemble.start(1, new Set());
  const [ann, , caller] = run.callers as [Caller, Caller, Caller];
  for (const [at, [ops, err]] of cases.entries()) {
    for (const requests of [ops, [{ kind: 'multi', ops } as const]]) {
      const sent = requests.map((request) => ({ caller, request }));
      const last = (await run.judge(sent, `case ${at}`)).at(-1)!;
      assert.equal((last.results?.at(-1) ?? last).err, err, `case ${at}`);
      const made = run.model.nodeAt('/')!.children;
      const removals = made.map((name) => ({ caller: ann, request: remove(`/${name}`, 9) }));
      await run.judge(removals, `after case ${at}`);
    }
  }
});

type Caller = {
  readonly client: ScriptClient;
  readonly sessionId: Int64;
  readonly digest: string | null;
  readonly watches: ModelWatches;
};

type Sent = { readonly caller: Caller; readonly request: KeeperRequest };

/** A transaction, and the last one that its leader had committed when it prepared it. */
type Proposed = { readonly txn: Txn; readonly committed: Int64 };

/** Three servers, and the model of their tree. */
class JudgedEnsemble {
  readonly model: KeeperModel = KeeperModel.below('/');
  /** Ann on a follower, and anonymous sessions on the leader and on the other follower. */
  readonly callers: Caller[] = [];
  lastZxid: Int64 = INT64_ZERO;
  readonly #script: EnsembleScript;
  readonly #reached: Set<string>;
  readonly #proposed = new Map<string, Proposed>();
  /** The last transaction that has changed each path. */
  readonly #changedAt = new Map<string, Int64>();

  private constructor(seed: number, reached: Set<string>) {
    this.#reached = reached;
    const settings = { 'clickhouse.enabled': true };
    this.#script = EnsembleScript.make({ settings }, seed, (_member, { replica }) => {
      const append = replica.append.bind(replica);
      replica.append = (zxid, bytes) => {
        if (!this.#proposed.has(int64Key(zxid))) {
          const { txn } = decodeTxn(new JuteReader().reset(Buffer.from(bytes)));
          const committed = { ...replica.database.lastProcessedZxid };
          this.#proposed.set(int64Key(zxid), { txn, committed });
        }
        append(zxid, bytes);
      };
    });
  }

  static async start(seed: number, reached: Set<string>): Promise<JudgedEnsemble> {
    const run = new JudgedEnsemble(seed, reached);
    const script = run.#script;
    script.ensemble.start();
    await script.until(() => script.sids.every((sid) => script.modeOf(sid) !== null));
    const [one, other] = script.sids.filter((sid) => script.modeOf(sid) === 'follower');
    for (const sid of [one!, script.inMode('leader'), other!]) {
      const client = await script.session(sid);
      const digest = sid === one ? ANN : null;
      if (digest !== null) await client.ask(auth('digest', 'ann:secret'));
      const { sessionId } = client.credentials;
      run.callers.push({ client, sessionId, digest, watches: new ModelWatches() });
    }
    await run.#sync();
    return run;
  }

  /** Sends all requests at once, and judges their replies in the order of their zxids. */
  async judge(sent: readonly Sent[], place: string): Promise<Outcome[]> {
    const xids = sent.map(({ caller, request }) => caller.client.send(encodeRequest(request)));
    // The first sync follows the replies, and the second the events of the other sessions' writes.
    await this.#sync();
    await this.#sync();
    const answered = sent.map(({ caller, request }, at) => {
      const reply = caller.client.received.find((it) => it.kind === 'reply' && it.xid === xids[at]);
      assert(reply?.kind === 'reply', `${place}: no reply to ${JSON.stringify(request)}`);
      return { caller, request, reply, isRead: Number(!takesZxid(request)) };
    });
    answered.sort((a, b) => compareInt64(a.reply.zxid, b.reply.zxid) || a.isRead - b.isRead);
    const events = new Map(this.callers.map((caller) => [caller, [] as string[]]));
    const outcomes = answered.map(({ caller, request, reply: { zxid, err, body } }) => {
      try {
        const outcome = decodeOutcome(request, err, body);
        const { changes } = this.#judgeReply({ caller, request }, zxid, outcome);
        for (const [other, expected] of events) {
          for (const event of changes.flat().flatMap((it) => other.watches.fire(it, other))) {
            expected.push(`${int64Key(zxid)} ${event.type} ${event.path}`);
            this.#reached.add(`event ${event.type}`);
          }
        }
        return outcome;
      } catch (cause) {
        throw new Error(`${place}: ${JSON.stringify(request)}`, { cause });
      }
    });
    for (const [{ client }, expected] of events) {
      const found = client.received
        .splice(0)
        .flatMap((it) =>
          it.kind === 'event' ? [`${int64Key(it.zxid)} ${it.type} ${it.path}`] : [],
        );
      assert.deepEqual({ place, events: found.sort() }, { place, events: expected.sort() });
    }
    return outcomes;
  }

  /** Compares each znode by ordinary reads. */
  async judgeTree(place: string): Promise<void> {
    const caller = this.callers[0]!;
    const sent = [TOP, ...this.model.subtree(TOP)].flatMap((path) =>
      (['getData', 'getChildren'] as const).map((kind) => ({
        caller,
        request: { kind, path, watch: false },
      })),
    );
    await this.judge(sent, place);
  }

  #judgeReply({ caller, request }: Sent, zxid: Int64, outcome: Outcome): Verdict {
    const proposed = takesZxid(request) ? this.#proposed.get(int64Key(zxid))! : null;
    const time = proposed?.txn.header.time ?? INT64_ZERO;
    const verdict = this.model.execute(request, { ...caller, zxid, time }, outcome);
    assert.deepEqual(outcome, verdict.outcome);
    caller.watches.add(watchesOf(request, outcome));
    this.#note(request, verdict);
    if (proposed === null) return verdict;
    assertTxnOf(request, verdict, proposed.txn);
    for (const { path } of request.kind === 'multi' ? request.ops : []) {
      if (compareInt64(this.#changedAt.get(path) ?? INT64_ZERO, proposed.committed) > 0) {
        this.#reached.add('a write that depends on an uncommitted one');
      }
    }
    for (const { path } of verdict.changes.flat()) this.#changedAt.set(path, zxid);
    return verdict;
  }

  #note(request: KeeperRequest, { outcome, changes }: Verdict): void {
    const [place, ops] =
      'ops' in request ? [`in a ${request.kind}: `, request.ops] : ['', [request]];
    const hasFailed = request.kind === 'multi' && changes.length === 0;
    for (const [at, { err }] of (outcome.results ?? [outcome]).entries()) {
      if (hasFailed && err === ErrorCode.OK) continue;
      const change = ['unchanged', 'changed'][changes[at]?.length ?? 0] ?? 'subtree';
      const end = err === ErrorCode.OK ? change : errorCodeName(err);
      this.#reached.add(`${place}${ops[at]!.kind} ${end}`);
    }
  }

  async #sync(): Promise<void> {
    const xids = this.callers.map(({ client }) => client.send(onPath(OpCode.sync, '/')));
    await this.#script.until(() =>
      this.callers.every(({ client }, at) => {
        assert(!client.isClosed, this.#script.narrative.join('\n'));
        const reply = client.received.findLast((it) => it.kind === 'reply');
        if (reply === undefined || reply.xid !== xids[at]) return false;
        this.lastZxid = reply.zxid;
        return true;
      }),
    );
  }
}
