import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { HistoryCache, openFileHistory } from '../../../../history/files/file-history.ts';
import { isApiError } from '../../../../history/reader/history.ts';
import { HistoryReader } from '../../../../history/reader/history-reader.ts';
import { CallerRights } from '../../../../history/reader/history-rights.ts';
import type { IdleParts } from '../../../../history/reader/later-acls.ts';
import { omissionsOf, omissionsText } from '../../../../history/reader/omissions.ts';
import { type Horizon, recentHistory } from '../../../../history/reader/recent-history.ts';
import type { ACL, StatPersisted } from '../../../../protocol/generated/data.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { parentPath } from '../../../../protocol/path.ts';
import { Permission } from '../../../../protocol/permission.ts';
import type { AccessControl } from '../../../../server/clients/auth/access-control.ts';
import { presentRights } from '../../../../server/ops/backend/server-history.ts';
import type { MultiOp, TxnOp } from '../../../../storage/txn/txn-codec.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import { seedCount } from '../../../support/seed-count.ts';
import * as make from '../../storage/tree-txns.ts';
import { DIR, logFileOf, zxid } from '../../storage/txn-log-fixtures.ts';
import { collect } from '../files/history-model.ts';

const { ALL, READ, WRITE, CREATE, DELETE, ADMIN } = Permission;
/** What everybody may do. An owner may do everything. */
const KINDS: Readonly<Record<string, number>> = {
  open: ALL,
  closed: 0,
  shown: ALL & ~ADMIN,
  inbox: CREATE | DELETE,
  blind: ALL & ~READ,
  mine: ALL,
};
const permits = (acl: readonly ACL[], bit: number): boolean =>
  acl.some(({ id, perms }) => id.scheme === 'world' && (perms & bit) !== 0);

/** A tree with its log, and what a caller without a login sees of its history. */
class World {
  readonly nodes = new Map([['/', { acl: this.#acl('open', 0), version: 0, born: 0 }]]);
  readonly txns: Buffer[] = [];
  horizon: Horizon | null = null;
  maxBytes = 1 << 20;
  /** Whether old values need the entry for the caller that the kind `mine` has. */
  isNamedOnly = false;
  readonly #disk = new SimDisk({ random: new Random(1) }, [DIR]);
  readonly #cache = new HistoryCache();
  readonly #idleParts = new Map<string, IdleParts>();

  /**
   * Transaction N writes the value `vN` and the hash `hN`, at second N or at `@SECOND`.
   *
   * @param script as in `+/a, closed/a, =/a @5, -/a +inbox/a`; several words are a multi
   */
  write(script: string, { isLost = false } = {}): this {
    for (const line of script.split(', ')) {
      const number = this.txns.length + 1;
      const [words = '', second = number] = line.split(' @');
      const ops = words.split(' ').map((word) => this.#apply(word, number));
      const op = ops.length === 1 ? ops[0]! : make.multi(...(ops as MultiOp[]));
      const txn = make.txn(0, op, zxid(1));
      const time = int64FromNumber(Number(second) * 1000);
      const bytes = bytesOfTxn({ ...txn, header: { ...txn.header, zxid: zxid(number), time } });
      this.txns.push(bytes);
      if (!isLost) this.#disk.putFile(`${DIR}/log.${number.toString(16)}`, logFileOf([bytes]));
    }
    return this;
  }

  #apply(word: string, number: number): TxnOp {
    const [, sign, kind = '', path = ''] = /^([-+=]?)(\w*)(.*)$/.exec(word)!;
    const [node, data] = [this.nodes.get(path)!, Buffer.from(`v${number}`)];
    const acl = this.#acl(kind || 'open', number);
    if (sign === '=') return make.setData(path, data, ++node.version);
    if (sign === '-') {
      this.nodes.delete(path);
      return make.remove(path);
    }
    this.nodes.set(path, sign === '+' ? { acl, version: 0, born: number } : { ...node, acl });
    return sign === '+'
      ? make.create(path, { data, acl, parentCVersion: 1 })
      : make.setAcl(path, acl);
  }

  #acl(kind: string, number: number): readonly ACL[] {
    return [
      { perms: KINDS[kind]!, id: { scheme: 'world', id: 'anyone' } },
      { perms: ALL, id: { scheme: 'digest', id: `owner:h${number}` } },
      ...(kind === 'mine' ? [{ perms: READ, id: { scheme: 'sasl', id: 'me' } }] : []),
    ];
  }

  #today(asked: readonly string[], since = zxid(0)): Uint8Array {
    const [paths, nodes] = [[...this.nodes.keys()], [...this.nodes.values()]];
    const tree = {
      find: (wanted: string) => paths.indexOf(wanted),
      acl: (node: number) => nodes[node]!.acl,
      statPersisted: (node: number) => ({ czxid: zxid(nodes[node]!.born) }) as StatPersisted,
    };
    return presentRights(
      tree,
      { permits } as unknown as AccessControl,
      { ids: [], znodeAccess: 'acls' },
      asked,
      since,
    );
  }

  get api(): HistoryReader {
    const options = { directories: { logDir: DIR, snapDir: DIR }, cache: this.#cache };
    return new HistoryReader({
      openFileHistory: async () => {
        const whole = await openFileHistory(options, { disk: this.#disk, gzip: SIM_GZIP });
        return this.horizon === null ? whole : recentHistory(whole, this.horizon);
      },
      authors: { authorOf: async () => null },
      rights: new CallerRights({
        permits,
        ...(this.isNamedOnly && { names: (acl) => acl.some(({ id }) => id.id === 'me') }),
        presentRights: async (paths, since) => this.#today(paths, since),
        idlePartsOf: (key) =>
          this.#idleParts.set(key, this.#idleParts.get(key) ?? new WeakMap()).get(key)!,
        maxBytes: this.maxBytes,
        nextTurn,
      }),
    });
  }

  /** Returns the values and hashes that any query about the first transactions shows. */
  async seen(count = this.txns.length): Promise<string[]> {
    const { api } = this;
    const replies: unknown[] = [];
    const refused = (error: unknown): void =>
      assert(isApiError(error, 'NO_AUTH', 'NO_NODE', 'BEFORE_REACH', 'IN_GAP'), error as Error);
    const lastZxid = `0x${count.toString(16)}`;
    for (const path of PATHS.filter((it) => this.#today([it])[0] !== 0)) {
      replies.push(await collect(api.changes({ path, recursive: true, lastZxid })));
      for (let at = 1; at <= count; at++) {
        replies.push(
          await collect(api.export({ path, at: `0x${at.toString(16)}` })).catch(refused),
        );
      }
    }
    return [...new Set(JSON.stringify(replies).match(/\b[vh]\d+\b/g))].sort();
  }

  async values(): Promise<string> {
    return (await this.seen()).filter((it) => it.startsWith('v')).join(' ');
  }
}

const PATHS = ['/', '/a', '/a/b', '/a/b/c'];

for (const [title, script, values] of [
  ['an open past stays open', '+/a, +/a/b, =/a/b, -/a/b -/a, +/a +/a/b, -/a/b', 'v1 v2 v3 v5'],
  ['the last ACL counts after a delete', '+/a, closed/a, -/a', ''],
  ['and after the znode is made again', '+/a, closed/a, -/a +/a, open/a', 'v3'],
  ['so does the ACL of a later znode with the path', '+/a, -/a, +closed/a, -/a', ''],
  ['and that of a deleted ancestor', '+closed/a, +/a/b, -/a/b, -/a, +/a, +/a/b', 'v5 v6'],
  ['an ancestor hides no znode that exists', '+/a, +/a/b, =/a/b, closed/a', 'v2 v3'],
  ['nor does one that was opened since', '+blind/a, +/a/b, =/a/b, open/a', 'v1 v2 v3'],
  ['an owner can lift a restriction', '+/a, closed/a, =/a, =/a, open/a', 'v1 v4'],
  ['also by making the znode again', '+closed/a, +/a/b, -/a/b, +/a/b', 'v2 v4'],
  ['ADMIN without READ lifts nothing', '+/a, blind/a, =/a, open/a', 'v3'],
  ['nor does CREATE without READ', '+inbox/a, +/a/b, -/a/b, +/a/b', 'v4'],
] as const) {
  test(title, async () => assert.equal(await new World().write(script).values(), values));
}

for (const [title, script, values] of [
  ['world:anyone shows only the present', '+/a, =/a, +/a/b, -/a/b', 'v2'],
  [
    'an entry for the caller shows the past, also below an open znode',
    '+/a, +mine/a/b, =/a/b, -/a/b',
    'v1 v2 v3',
  ],
  ['a later entry for the caller shows no earlier value', '+/a, =/a, mine/a, =/a', 'v2 v4'],
  ['nor does a new znode with the same path', '+/a, -/a, +mine/a', 'v3'],
  ['nor does an entry in the parent', '+mine/a, +/a/b, -/a/b', 'v1'],
] as const) {
  test(`for a caller who is no administrator, ${title}`, async () => {
    const world = Object.assign(new World(), { isNamedOnly: true });
    assert.equal(await world.write(script).values(), values);
  });
}

test('the name of a deleted znode needs an entry for the caller in it or its parent, at that time', async () => {
  const world = Object.assign(new World(), { isNamedOnly: true });
  const { api } = world.write('+/a, +/a/before, -/a/before, mine/a, +/a/after, -/a/after');
  const changes = await collect(api.changes({ path: '/', recursive: true }));
  assert.deepEqual(
    changes.map((it) => it.kind === 'change' && `${it.op} ${it.path}`),
    ['delete /a/after', 'create /a/after', 'acl /a'],
  );
  await assert.rejects(
    api.children({ path: '/a', at: '0x2' }),
    /need an administrator.*--token-file/,
  );
  const { reach } = await api.history({ path: '/a/before' });
  assert.match(`${omissionsText(omissionsOf({ reach }))}`, /need an administrator.*--token-file/);
});

test('a delete shows neither hashes, nor when a hidden znode was set', async () => {
  assert.deepEqual(await new World().write('+/a, shown/a, -/a').seen(), ['v1']);
  const { api } = new World().write('+closed/a, =/a, -/a');
  const changes = await collect(api.changes({ path: '/a' }));
  assert.deepEqual(
    changes.map((it) => it.kind === 'change' && it.op),
    ['delete', 'create'],
  );
});

test('before a gap, which can have a last ACL, only the znodes that have lasted are shown', async () => {
  const world = new World().write('+/a, +/a/b').write('closed/a/b, -/a/b', { isLost: true });
  assert.equal(await world.write('+/a/b').values(), 'v1 v5');
});

test('a sequential znode hides the one that had its name below an earlier parent', async () => {
  const item = '/a/k-0000000000';
  const world = new World().write(`+/a, +${item}, -${item}, -/a, +/a`);
  assert.equal(await world.values(), 'v1 v2 v5');
  assert.equal(await world.write(`+closed${item}, -${item}`).values(), 'v1 v5');
});

test('more hidden paths than the memory holds end the query', async () => {
  const world = new World().write('+/a, -/a, +closed/a, -/a, +closed/x');
  world.maxBytes = 200;
  await assert.rejects(world.values(), /too many znodes/);
});

test('no change that a caller can make shows it more of the history', async () => {
  let ownCount = 0;
  for (let seed = 1; seed <= seedCount(3, 20); seed++) {
    const random = new Random(seed);
    const script = ['+/a', '+/a/b', '+/a/b/c'];
    const world = new World().write(script.join(', '));
    while (script.length < 14) {
      const kind = random.pick(['open', 'open', ...Object.keys(KINDS)]);
      const [any, leaf] = [random.pick([...world.nodes.keys()]), PATHS[world.nodes.size - 1]!];
      const next = PATHS[world.nodes.size];
      const [word, guard, needed] = random.pick<readonly [string, string, number]>([
        random.pick([[`=${any}`, any, WRITE] as const, [`${kind}${any}`, any, ADMIN] as const]),
        [`${kind}${leaf}`, leaf, ADMIN],
        ...(leaf === '/' ? [] : [[`-${leaf}`, parentPath(leaf), DELETE] as const]),
        ...(next === undefined ? [] : [[`+${kind}${next}`, leaf, CREATE] as const]),
      ]);
      const before = permits(world.nodes.get(guard)!.acl, needed) ? await world.seen() : null;
      script.push(word);
      world.write(word);
      if (before === null) continue;
      ownCount += 1;
      const gained = (await world.seen(script.length - 1)).filter((it) => !before.includes(it));
      assert.deepEqual(gained, [], script.join(', '));
    }
  }
  assert(ownCount > 10);
});

const since = (second: number, first = 0, firstSecond = 0): Horizon => ({
  sinceMs: second * 1000,
  firstRun: { zxid: zxid(first), wallMs: firstSecond * 1000 },
});

for (const [title, script, horizon, values, limitedBy] of [
  ['that is older than the logs', '+/a, =/a, =/a', since(0), 'v1 v2 v3', undefined],
  ['of time', '+/a, =/a, =/a, -/a', since(2), 'v2 v3', 'retention'],
  ['on a quiet server', '+/a, +/a/b, -/a/b, =/a', since(99), 'v4', 'retention'],
  ['after a clock that ran ahead', '+/a @999, =/a, =/a, =/a', since(3), 'v3 v4', 'retention'],
  ['of the first run', '+/a, =/a, =/a', since(1, 2), 'v2 v3', 'firstRun'],
  ['for logs that were copied later', '+/a, =/a, =/a', since(1, 0, 2), 'v2 v3', 'firstRun'],
] as const) {
  test(`a horizon ${title} leaves the values that have lasted beyond it`, async () => {
    const world = new World().write(script);
    world.horizon = horizon;
    assert.equal(await world.values(), values);
    for (const moment of ['0x0', '1970-01-01T00:00:00Z']) {
      const page = await world.api.history({ path: '/a', since: moment });
      assert.equal(page.reach.limitedBy, limitedBy);
      assert.equal(JSON.stringify(page).includes('v1'), limitedBy === undefined);
    }
    if (limitedBy === undefined) return;
    const early = world.api.node({ path: '/a', at: '1970-01-01T00:00:01Z' });
    await assert.rejects(early, /only administrators see/);
    const range = collect(world.api.changes({ path: '/a', firstZxid: '0x1' }));
    await assert.rejects(range, /only administrators see/);
  });
}

test('a clock that was not set, or behind the first run, does not move the horizon', async () => {
  const now = 1_800_000_000;
  for (const wrong of [5, now - 7200]) {
    const world = new World().write(
      `+/a @${now + 1}, =/a @${now + 2}, =/a @${wrong}, =/a @${now + 3}`,
    );
    world.horizon = since(now - 86_400, 0, now);
    assert.equal(await world.values(), 'v1 v2 v3 v4');
    world.horizon = since(now + 2, 0, now);
    assert.equal(await world.values(), 'v3 v4');
  }
});

test('a history warns of ACLs in the same way, whether or not they hide a change', async () => {
  const query = { path: '/a', recursive: true, since: '0x1' };
  const after = (last: string) =>
    new World().write(`+/a +closed/a/b +/x, ${last}`).api.history(query);
  const hiding = await after('=/a/b');
  assert.deepEqual([hiding.rows, hiding.reach.aclsApply], [[], true]);
  assert.deepEqual(hiding, await after('=/x'));
});

const AT_35 = '1970-01-01T00:00:35Z';

test('an ambiguous time is refused only where the choice matters', async () => {
  const { api } = new World().write('+/a +/b +/b/c +/d @10, +/d/e @9000, =/b @30, =/a @40');
  assert.equal((await api.node({ path: '/a', at: AT_35 })).at.zxid, '0x3');
  assert.equal((await api.node({ path: '/', at: 'now' })).at.zxid, '0x4');
  assert.equal((await api.history({ path: '/b', since: AT_35 })).isWidened, true);
  const choices = [
    { zxid: '0x1', wallMs: 10_000, next: { zxid: '0x2', wallMs: 9_000_000 } },
    { zxid: '0x3', wallMs: 30_000, next: { zxid: '0x4', wallMs: 40_000 } },
  ];
  for (const path of ['/b', '/b/c', '/d']) {
    const error = await api.node({ path, at: AT_35 }).catch((it: unknown) => it);
    assert(isApiError(error, 'AMBIGUOUS_TIME'), path);
    assert.deepEqual(error.problem.details, { choices, count: 2 });
  }
});

test('a choice beyond the horizon is counted, but not listed', async () => {
  const world = new World().write('+/a @30, =/a @40, =/a @1, =/a @50');
  world.horizon = since(20);
  await assert.rejects(
    world.api.node({ path: '/a', at: AT_35 }),
    /can mean the state 0x3 .*, or an older one, which only administrators see/,
  );
});

test('a gap across the horizon is not blamed on it, so that other members are asked', async () => {
  const world = new World().write('+/a').write('=/a, =/a', { isLost: true }).write('=/a');
  world.horizon = since(2);
  const { reach } = await world.api.history({ path: '/a' });
  assert.deepEqual([reach.changesFrom?.zxid, reach.limitedBy], ['0x4', undefined]);
});

test('the row of a delete that the horizon cuts names the whole action', async () => {
  const world = new World().write('+/a, +/a/b, +/a/b/c, -/a/b/c, -/a/b, -/a');
  world.horizon = since(4);
  const [row] = (await world.api.history({ path: '/a', recursive: true })).rows;
  assert(row?.kind === 'row');
  assert.deepEqual([row.firstZxid, row.action?.firstZxid], ['0x5', '0x4']);
});
