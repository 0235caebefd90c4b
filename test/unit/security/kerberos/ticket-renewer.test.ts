import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Credential } from '../../../../security/kerberos/credential.ts';
import { LoginError } from '../../../../security/kerberos/login-error.ts';
import { TicketRenewer } from '../../../../security/kerberos/ticket-renewer.ts';
import { SimClock } from '../../../sim/clock.ts';
import { ScriptedKdc, TICKET_LIFE_MS } from '../../../support/scripted-kdc.ts';

const LIFE_S = TICKET_LIFE_MS / 1000;

/** A keeper for the host `a`, in virtual time that begins at 0. */
function world() {
  const clock = new SimClock();
  const zeroMs = clock.monotonicMs();
  const wallMs = (): number => clock.monotonicMs() - zeroMs;
  const issuer = new ScriptedKdc(wallMs);
  const kdc = { state: 'up' as 'up' | 'away' | 'silent' | Credential, askedAtS: [] as number[] };
  const renewer = new TicketRenewer({
    clock: { wallMs, setTimer: (ms, fire) => clock.setTimer(ms, fire) },
    fetch: async (host) => {
      kdc.askedAtS.push(wallMs() / 1000);
      if (kdc.state === 'away') throw new LoginError('KDC_UNREACHABLE', 'away');
      if (kdc.state === 'silent') return new Promise(() => {});
      return kdc.state === 'up' ? issuer.issue('zk/me', `zk/${host}`) : kdc.state;
    },
  });
  const runUntil = async (seconds: number): Promise<void> => {
    for (;;) {
      await new Promise(setImmediate);
      const nextMs = (clock.nextTimerMs ?? Infinity) - zeroMs;
      clock.pass(Math.min(nextMs, seconds * 1000) - wallMs());
      if (nextMs > seconds * 1000) return;
      clock.fireTimers();
    }
  };
  const held = (): Credential => {
    const ticket = renewer.ticketFor('a');
    assert(!(ticket instanceof Promise), 'the ticket is ready');
    return ticket;
  };
  renewer.keep(['a']);
  return { kdc, renewer, runUntil, held };
}

test('a ticket is fetched ahead, and replaced at 80 % of its life', async () => {
  const { kdc, renewer, runUntil, held } = world();
  await runUntil(2 * LIFE_S);
  assert.deepEqual(kdc.askedAtS, [0, 2880, 5760]);
  assert.equal(held().startMs, 5_760_000);
  assert.equal(renewer.remainingMs, 2_160_000);
  renewer.keep([]);
  await runUntil(9 * LIFE_S);
  assert.deepEqual([kdc.askedAtS.length, renewer.remainingMs], [3, null]);
});

test('retry asks at once, but only for a ticket that is missing', async () => {
  const { kdc, renewer, runUntil, held } = world();
  kdc.state = 'away';
  await runUntil(LIFE_S - 1);
  const count = kdc.askedAtS.length;
  renewer.retry();
  assert.equal(kdc.askedAtS.length, count);
  await runUntil(LIFE_S + 1);
  kdc.state = 'up';
  renewer.retry();
  await runUntil(LIFE_S + 1);
  assert.equal(held().startMs, TICKET_LIFE_MS + 1000);
});

test('while the KDC is away, the old ticket is used, and requests back off', async () => {
  const { kdc, renewer, runUntil, held } = world();
  kdc.state = 'away';
  await runUntil(LIFE_S - 1);
  assert.deepEqual(kdc.askedAtS.slice(1, 7), [2880, 2882, 2886, 2894, 2904, 2914]);
  assert.equal(held().startMs, 0);
  await runUntil(LIFE_S);
  const count = kdc.askedAtS.length;
  await assert.rejects(Promise.resolve(renewer.ticketFor('a')), /away/);
  assert.deepEqual([kdc.askedAtS.length, renewer.remainingMs], [count, 0]);
  kdc.state = 'up';
  await runUntil(LIFE_S + 10);
  assert(held().startMs > TICKET_LIFE_MS);
});

test('a KDC that never replies does not delay the use of a valid ticket', async () => {
  const { kdc, renewer, runUntil, held } = world();
  kdc.state = 'silent';
  await runUntil(1);
  renewer.refused('a', held());
  await runUntil(LIFE_S - 1);
  assert.deepEqual([held().startMs, kdc.askedAtS], [0, [0, 1]]);
});

test('a refused ticket is replaced at once, and further ones every ten seconds', async () => {
  const { kdc, renewer, runUntil, held } = world();
  for (let second = 1; second <= 25; second += 1) {
    await runUntil(second);
    renewer.refused('a', held());
  }
  assert.deepEqual(kdc.askedAtS, [0, 1, 11, 21]);
});

test('requests back off when the KDC extends no ticket, as with a cache', async () => {
  const { kdc, runUntil, held } = world();
  await runUntil(1);
  kdc.state = held();
  await runUntil(LIFE_S);
  assert(kdc.askedAtS.length < 20, `${kdc.askedAtS}`);
});
