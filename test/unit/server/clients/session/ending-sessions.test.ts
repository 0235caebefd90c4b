/** An operator ends a session: no server may confirm it after its lock has become free. */
import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import { CreateMode } from '../../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { LEASE_QUESTION } from '../../../../../protocol/quorum-bodies.ts';
import { LeaderSessions } from '../../../../../server/clients/session/leader-sessions.ts';
import type { SessionEnd } from '../../../../../server/ops/admin/actions.ts';
import { create, read } from '../../../../support/vectors/requests.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

const TIMINGS = { tickTimeMs: 2000, initLimitTicks: 10, syncLimitTicks: 30 };
const TIMEOUT_MS = 20_000;
const OBSERVER = 4;
const LOCK = create('/lock', { flags: CreateMode.EPHEMERAL });

async function lockOn(script: EnsembleScript, sid: number): Promise<ScriptClient> {
  const holder = await script.session(sid, { timeOutMs: TIMEOUT_MS });
  equal(await holder.errorOf(LOCK), ErrorCode.OK);
  await script.run(2000);
  return holder;
}

/** Lets nothing through from other servers to a server, which does not notice that for a minute. */
function cutOff({ ensemble }: EnsembleScript, sid: number): void {
  for (const { name } of ensemble.members) ensemble.network.block(name, ensemble.member(sid).name);
}

type Options = { readonly force?: boolean };

/** Asks the leader to end a session. Returns a function that waits for its reply. */
function beginEnd(script: EnsembleScript, holder: ScriptClient, options: Options = {}) {
  const { commands } = script.ensemble.member(script.inMode('leader')).ops!.http;
  let result: SessionEnd | null = null;
  const operator = { user: 'super', ip: '10.0.1.1' };
  void commands.endSession(holder.credentials.sessionId, operator, options).then((end) => {
    result = end;
  });
  return async (): Promise<SessionEnd | null> => {
    await script.until(() => result !== null);
    return result;
  };
}

function end(script: EnsembleScript, holder: ScriptClient, options: Options = {}) {
  return beginEnd(script, holder, options)();
}

/** Ends a session whose lease lasts. The operator gets the reply when it has ended. */
async function endAfterLease(script: EnsembleScript, holder: ScriptClient): Promise<void> {
  const reply = beginEnd(script, holder);
  await takeOver(script, holder);
  equal(await reply(), 'ended');
}

/** Takes the lock as soon as it is free, while `holder` reads. Then it must get no reply. */
async function takeOver(script: EnsembleScript, holder: ScriptClient): Promise<void> {
  const next = await script.session(script.inMode('leader'), { timeOutMs: 40_000 });
  const latestMs = script.nowMs + TIMEOUT_MS + TIMINGS.tickTimeMs;
  const check = read(OpCode.exists, '/lock');
  while ((await next.errorOf(LOCK)) !== ErrorCode.OK) {
    ok(script.nowMs < latestMs, 'the session ends later than it would expire');
    await holder.errorOf(check);
    await script.run(500);
  }
  equal(await holder.errorOf(check), null, 'the former holder gets a reply');
}

for (const mode of ['leader', 'follower', 'observer']) {
  test(`a session on a healthy ${mode} ends within a tick, and its client learns that`, async () => {
    const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1 });
    const sid = script.inMode(mode);
    const holder = await lockOn(script, sid);
    const startMs = script.nowMs;
    equal(await end(script, holder), 'ended');
    ok(script.nowMs - startMs < TIMINGS.tickTimeMs);
    await takeOver(script, holder);
    equal((await script.client(sid).handshake(holder.credentials))?.timeOut, 0);
  });
}

for (const [where, observerMasterPort] of [
  ['follower', 0],
  ['observer', 0],
  ['observer', 2191],
] as const) {
  test(`the end waits for the lease on a cut-off ${where} (observerMasterPort=${observerMasterPort})`, async () => {
    const settings = { observerMasterPort };
    const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1, settings });
    const holder = await lockOn(script, script.inMode(where));
    cutOff(script, script.inMode(where));
    await endAfterLease(script, holder);
  });
}

test('the end waits for the lease on a server that has not heard of a move', async () => {
  const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1 });
  const holder = await lockOn(script, OBSERVER);
  cutOff(script, OBSERVER);
  await script.session(script.inMode('follower'), { ...holder.credentials, timeOutMs: TIMEOUT_MS });
  await endAfterLease(script, holder);
});

test('the end waits for a lease that an earlier leader has given', async () => {
  const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1 });
  const holder = await lockOn(script, OBSERVER);
  const before = script.inMode('leader');
  cutOff(script, OBSERVER);
  script.ensemble.member(before).stop('kill');
  await script.until(() =>
    script.sids.some((id) => id !== before && script.modeOf(id) === 'leader'),
  );
  await endAfterLease(script, holder);
});

test('force ends a session at once, also one that waits', async () => {
  for (const waits of [false, true]) {
    const script = await EnsembleScript.start(TIMINGS);
    const holder = await lockOn(script, script.inMode('follower'));
    cutOff(script, script.inMode('follower'));
    if (waits) beginEnd(script, holder);
    await script.run(2000);
    const startMs = script.nowMs;
    equal(await end(script, holder, { force: true }), 'ended');
    ok(script.nowMs - startMs < TIMINGS.tickTimeMs);
    equal(await (await script.session(script.inMode('leader'))).errorOf(LOCK), ErrorCode.OK);
  }
});

test('the end waits for an observer behind a follower that is cut off during the wait', async () => {
  const settings = { observerMasterPort: 2191 };
  const script = await EnsembleScript.start({ ...TIMINGS, observerCount: 1, settings });
  const holder = await lockOn(script, OBSERVER);
  const reply = beginEnd(script, holder);
  for (let ms = 0; ms < TIMEOUT_MS - 2000; ms += 1000) {
    await holder.errorOf(read(OpCode.exists, '/lock'));
    await script.run(1000);
  }
  cutOff(script, OBSERVER);
  await takeOver(script, holder);
  equal(await reply(), 'ended');
});

/**
 * Lets a learner of `kind` ask the leader about an ending session, a living one, and the lease.
 * Returns the answers in their order, and whether the lock existed at each.
 */
async function askWhileEnding(kind: 'okapi' | 'apache', observerMasterPort: number) {
  const settings = observerMasterPort === 0 ? {} : { observerMasterPort };
  const script = await EnsembleScript.start({ ...TIMINGS, settings });
  const holder = await lockOn(script, script.inMode('follower'));
  const living = await script.session(script.inMode('leader'), { timeOutMs: 40_000 });
  const { sessions, database } = script.ensemble.member(script.inMode('leader')).peer!.clients
    .current!;
  ok(sessions instanceof LeaderSessions);
  const learner = { capabilities: { knowsHandOver: kind === 'okapi' } };
  const reply = beginEnd(script, holder);
  const { sessionId } = holder.credentials;
  const answers: string[] = [];
  const questions = {
    ending: sessionId,
    living: living.credentials.sessionId,
    lease: LEASE_QUESTION,
  };
  for (const [name, id] of Object.entries(questions)) {
    sessions.revalidate(learner, id, 40_000, (isValid) => {
      const lock = database.tree.ephemeralCountOf(sessionId) > 0 ? 'locked' : 'free';
      answers.push(`${name} ${isValid} ${lock}`);
    });
  }
  await script.run(TIMINGS.tickTimeMs + 50);
  const early = answers.splice(0);
  equal(await reply(), 'ended');
  return { early, late: answers };
}

test('an Apache learner gets its answers in order, and "expired" only when the lock is free', async () => {
  deepEqual(await askWhileEnding('apache', 0), {
    early: ['ending false free', 'living true free', 'lease false free'],
    late: [],
  });
});

test('an end that waits for a lease delays the answers to an Apache learner by a tick', async () => {
  deepEqual(await askWhileEnding('apache', 2191), {
    early: ['ending false locked', 'living true locked', 'lease false locked'],
    late: [],
  });
});

test('an ending session delays no other answer to an Okapi learner', async () => {
  deepEqual(await askWhileEnding('okapi', 2191), {
    early: ['living true locked', 'lease false locked'],
    late: ['ending false free'],
  });
});
