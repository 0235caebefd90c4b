/** What an undo reports as missing must be what the states of the model show as missing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { HistoricalNode } from '../../../storage/history-types.ts';
import type { ApiMissing } from '../../../subtree/api/undo-types.ts';
import { usualOrFull } from '../../support/full-run.ts';
import type { ModelState } from '../../unit/history/files/history-model.ts';
import { forEachSeed } from '../runner.ts';
import { HistoryRun } from './history-run.ts';
import { refused, UndoRun } from './undo-run.ts';

const TOP = '/p';
const QUEUE = '/p/queue';
const HOUR_MS = 3_600_000;

/** A recursive delete that several sessions attempt, beside an application and wrong clocks. */
class Accident {
  readonly run: UndoRun;
  readonly attempts: { session: string; before: string; after: string }[] = [];
  /** The ephemeral znodes that the application believes to have. */
  readonly registered: string[] = [];
  origin!: ModelState;
  readonly application: OkapiClient;

  private constructor(run: UndoRun) {
    this.run = run;
    this.application = run.client(run.storedHistory.script.sids);
  }

  static async cause(run: UndoRun): Promise<Accident> {
    const accident = new Accident(run);
    await run.drive(async (client) => {
      await client.create(TOP, 'top');
      // Nothing could return below a sealed znode that has survived.
      await run.fill(client, `${TOP}/tree`, 0);
      await accident.#work();
      await accident.#work();
    });
    accident.origin = run.state;
    for (let count = run.storedHistory.random.between(2, 4); count > 0; count--) {
      await run.drive((client) => accident.#attempt(client));
      await accident.#disturb();
    }
    return accident;
  }

  /** Deletes leaves first, and stops anywhere. */
  async #attempt(client: OkapiClient): Promise<void> {
    const { run } = this;
    const { random } = run.storedHistory;
    const before = zxidToString(run.state.zxid);
    const paths = pathsOf(run.state).filter((path) => isBelow(path, TOP));
    if (random.chance(50)) paths.sort((a, b) => a.split('/').length - b.split('/').length);
    const ops = paths
      .reverse()
      .slice(0, random.between(3, 14))
      .map((path) => ({ kind: 'delete', path }) as const);
    const size = random.pick([1, 1, 4]);
    let after: string | null = null;
    while (ops.length > 0) {
      const part = ops.splice(0, size);
      const hasLasting = part.some(({ path }) => !this.registered.includes(path));
      await (size === 1 ? client.delete(part[0]!.path) : client.multi(part)).then(() => {
        if (hasLasting) after = zxidToString(run.state.zxid);
      }, refused);
      if (random.chance(10)) await this.#work();
    }
    if (after !== null)
      this.attempts.push({ session: zxidToString(client.session!.id), before, after });
  }

  /** Creates its parents again, takes and releases a lock, uses a queue, and may register. */
  async #work(): Promise<void> {
    const { application, registered } = this;
    const { random } = this.run.storedHistory;
    for (const path of [TOP, QUEUE]) await application.create(path).catch(refused);
    const add = (name: string, mode: CreateMode) =>
      application.create(`${QUEUE}/${name}-${random.next()}`, name, { mode });
    await application.delete(await add('lock', CreateMode.EPHEMERAL));
    const item = await add('item', CreateMode.PERSISTENT_SEQUENTIAL);
    if (random.chance(50)) await application.delete(item);
    if (random.chance(40)) registered.push(await add('provider', CreateMode.EPHEMERAL));
  }

  async #disturb(): Promise<void> {
    const { run } = this;
    const { random, script } = run.storedHistory;
    const leader = script.ensemble.member(script.inMode('leader'));
    if (random.chance(30)) leader.shiftWall(random.pick([-2 * HOUR_MS, -5000, 5000, 2 * HOUR_MS]));
    if (random.chance(20)) {
      leader.stop('kill');
      await script.run(100);
      await run.storedHistory.settle();
      await script.until(() => this.application.state === 'connected');
    }
    await script.run(random.pick([100, 3000]));
    if (random.chance(50)) await run.drive(() => this.#work());
  }
}

test('after deletes that break off and are repeated, undo reports exactly what is missing', async () => {
  const seen = { lost: 0, ephemeral: 0, excepted: 0, other: 0, whole: 0, interruptions: 0 };
  await forEachSeed(usualOrFull(24, 300), async (seed) => {
    const run = new UndoRun(await HistoryRun.start(seed));
    const { random } = run.storedHistory;
    const accident = await Accident.cause(run);
    const { session, before, after } = random.pick(accident.attempts);
    const line = random.pick([
      `-r ${TOP} --row ${after}`,
      `${TOP} --to ${before} --deleted-by ${session}`,
      `${TOP} --missing-since ${before}`,
      `${TOP} --missing-since ${before} --except ${session}`,
    ]);
    const present = run.state;
    const { missing, whole } = await undoChecked(accident, line, seen);
    for (const name of ['lost', 'ephemeral', 'excepted', 'other'] as const)
      seen[name] += Math.sign(missing[name].count);
    if (line.includes('--missing-since')) {
      const stayed = run.state.nodes.filter(({ path }) => pathsOf(present).includes(path));
      assert.deepEqual(stayed.map(identityOf), present.nodes.map(identityOf));
      const created = pathsOf(run.state).filter((path) => !pathsOf(present).includes(path));
      const gone = lastingIn(statesBetween(run, before, before), present);
      if (!line.includes('--except')) assert.deepEqual(created.sort(), gone);
    }
    if (whole !== undefined) {
      seen.whole += 1;
      const rest = await undoChecked(accident, whole.replace('okapi undo ', ''), seen);
      const left = [...rest.missing.lost.paths, ...rest.missing.other.paths];
      assert.deepEqual(
        left.filter((path) => missing.lost.paths.includes(path)),
        [],
      );
    }
    const { origin } = accident;
    await undoChecked(
      accident,
      `${TOP} --overwrite --missing-since ${zxidToString(origin.zxid)}`,
      seen,
    );
    for (const old of origin.nodes.filter(isLasting)) {
      const now = run.state.nodes.find(({ path }) => path === old.path)!;
      assert.deepEqual([now.data, now.acl], [old.data, old.acl], old.path);
      assert(sequenceOf(now) >= sequenceOf(old), old.path);
    }
  });
  assert(
    Object.values(seen).every((count) => count > 0),
    JSON.stringify(seen),
  );
});

/** Runs an undo, perhaps with interruptions, and compares its report with the model. */
async function undoChecked(
  { run, registered, application }: Accident,
  options: string,
  seen: { interruptions: number },
): Promise<{ missing: ApiMissing; whole?: string }> {
  const line = `undo ${options} --yes --json`.split(' ');
  if (options.includes('--missing-since') && run.storedHistory.random.chance(30))
    seen.interruptions += (await run.okapi([...line, '--max-bytes', '400'], 1)).exitCode;
  const { exitCode, text } = await run.okapi(line, Infinity);
  const lines = text.split('\n').filter((it) => it.startsWith('{'));
  const [plan, done] = [0, -1].map((at) => JSON.parse(lines.at(at) ?? '{}'));
  assert(done.kind === 'done' && (exitCode === 0 || done.isPart === true), text);
  assert(exitCode === 1 || done.missing.lost.count === 0, text);
  const { at, until, lost, ephemeral, excepted, other, unchecked } = done.missing as ApiMissing;
  const { states, changes } = run.storedHistory.model();
  const now = states.at(-1)!;
  const why = `${options}\n${text}`;
  const { whole, command } = plan.missing;
  assert.deepEqual(
    [{ ...plan.missing, whole, command }, unchecked],
    [{ ...done.missing, whole, command }, []],
    why,
  );
  const reported = [lost, excepted, other].flatMap(({ paths }) => paths);
  assert.deepEqual(reported.sort(), lastingIn(states, now), why);
  const expected = lastingIn(statesBetween(run, at.zxid, until), now);
  assert.deepEqual(
    lost.paths.toSorted(),
    expected.filter((it) => !excepted.paths.includes(it)),
    why,
  );
  assert.deepEqual(
    ephemeral.paths.toSorted(),
    registered.filter((it) => !pathsOf(now).includes(it)).sort(),
    why,
  );
  for (const { session } of ephemeral.sessions)
    assert.equal(session, zxidToString(application.session!.id));
  for (const { session } of excepted.sessions) assert(options.includes(`--except ${session}`), why);
  for (const { session, example } of [lost, excepted, other].flatMap((it) => it.sessions)) {
    const deletes = changes.filter(({ op, path }) => op === 'delete' && path === example);
    assert(
      deletes.some((it) => zxidToString(it.session) === session),
      why,
    );
  }
  assert.equal(done.missing.command !== undefined, lost.count > 0, why);
  return { missing: done.missing, whole: done.missing.command };
}

function statesBetween(run: UndoRun, from: string, to: string): ModelState[] {
  const { states } = run.storedHistory.model();
  const indexOf = (zxid: string) =>
    states.findLastIndex((it) => BigInt(zxidToString(it.zxid)) <= BigInt(zxid));
  return states.slice(indexOf(from), indexOf(to) + 1);
}

/** Returns the lasting znodes that some of the states have, and `now` lacks. */
function lastingIn(states: readonly ModelState[], now: ModelState): string[] {
  const paths = new Set(
    states.flatMap(({ nodes }) => nodes.filter(isLasting).map((it) => it.path)),
  );
  return [...paths].filter((path) => !pathsOf(now).includes(path)).sort();
}

function isLasting({ lifetime }: HistoricalNode): boolean {
  return lifetime.kind !== 'ephemeral';
}

function pathsOf({ nodes }: ModelState): string[] {
  return nodes.map(({ path }) => path);
}

function identityOf({
  path,
  data,
  acl,
  stat: { czxid, mzxid, aversion },
}: HistoricalNode): unknown {
  return { path, data, acl, czxid, mzxid, aversion };
}

function sequenceOf({ stat }: HistoricalNode): number {
  return (stat.cversion + stat.numChildren) / 2;
}
