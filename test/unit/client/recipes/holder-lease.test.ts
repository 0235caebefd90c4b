import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientOptions } from '../../../../client/client-options.ts';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import { HolderLease } from '../../../../client/recipes/locks/holder-lease.ts';
import { writeMultiHeader, writeSyncResponse } from '../../../../protocol/generated/proto.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { continuations, ScriptedWorld } from '../scripted-ports.ts';
import { connectResponse, reply } from '../server-frames.ts';

const TIMEOUT_MS = 8000;
const STEP_MS = 50;

/** A client whose server answers every `STEP_MS`. */
class Scene {
  readonly world = new ScriptedWorld();
  readonly client: OkapiClient;
  writeCount = 0;
  /** Whether the server is cut off from its leader, and so answers only pings. */
  isIsolated = false;

  constructor(options: Pick<ClientOptions, 'resume'> = {}, timeOut = TIMEOUT_MS) {
    this.client = new OkapiClient({ servers: 'a:1', ...options }, this.world.ports);
    this.client.start();
    this.accept(timeOut);
  }

  get nowMs(): number {
    return this.client.clock.monotonicMs();
  }

  accept(timeOut = TIMEOUT_MS): void {
    this.world.connection.events.onOpen();
    this.world.connection.send(connectResponse({ timeOut }));
  }

  async run(durationMs: number): Promise<void> {
    for (let ms = 0; ms < durationMs; ms += STEP_MS) {
      this.world.advance(STEP_MS);
      const { connection } = this.world;
      const requests = connection.requests();
      connection.received.length = 1;
      for (const { xid, type } of requests) {
        if (type === OpCode.ping) connection.send(reply({ xid }));
        else if (this.isIsolated) continue;
        else if (type === OpCode.sync) {
          connection.send(reply({ xid, body: (w) => writeSyncResponse(w, { path: '/' }) }));
        } else {
          this.writeCount++;
          const end = { type: -1, done: true, err: -1 };
          connection.send(reply({ xid, body: (w) => writeMultiHeader(w, end) }));
        }
      }
      await continuations();
      this.world.runDeferred();
    }
  }
}

test('all users of a session share one renewal, which ends with the last user', async () => {
  const scene = new Scene();
  await scene.run(3 * TIMEOUT_MS);
  const lease = HolderLease.of(scene.client);
  const stops = [1, 2, 3].map(() => HolderLease.of(scene.client).retain(() => {}));
  assert(!lease.allowsEntry);
  await scene.run(2 * STEP_MS);
  for (let ms = 0; ms < 2 * TIMEOUT_MS; ms += STEP_MS) {
    assert(lease.allowsEntry);
    await scene.run(STEP_MS);
  }
  const { writeCount } = scene;
  assert(writeCount >= 10 && writeCount <= 20, `${writeCount} writes`);
  for (const stop of stops) stop();
  assert.equal(scene.world.pendingTimerCount, 1, "the session's own timer");
  await scene.run(TIMEOUT_MS);
  assert(scene.writeCount <= writeCount + 1);
});

test('answered pings do not extend the lease, which ends before an unreported contact', async () => {
  for (let phaseMs = 0; phaseMs < TIMEOUT_MS / 7; phaseMs += 4 * STEP_MS) {
    const scene = new Scene();
    // The lease must not depend on the client leaving its server.
    scene.client.setReplyDeadline = () => {};
    const lease = HolderLease.of(scene.client);
    let expiredMs = Number.POSITIVE_INFINITY;
    lease.retain(() => {
      if (scene.isIsolated && lease.hasExpired) expiredMs = Math.min(expiredMs, scene.nowMs);
    });
    await scene.run(TIMEOUT_MS + phaseMs);
    const cutMs = scene.nowMs;
    scene.isIsolated = true;
    await scene.run(TIMEOUT_MS);
    assert.equal(scene.client.state, 'connected');
    // The follower's last report can be a quarter of the timeout older than the cut.
    assert(expiredMs < cutMs - TIMEOUT_MS / 4 + (TIMEOUT_MS * 7) / 8);
    assert(expiredMs > cutMs + TIMEOUT_MS / 3);
  }
});

test('a reconnect renews the lease from its handshake, with the shorter timeout', async () => {
  const scene = new Scene();
  const lease = HolderLease.of(scene.client);
  lease.retain(() => {});
  await scene.run(TIMEOUT_MS);
  scene.world.connection.events.onClosed('reset');
  scene.world.advance(TIMEOUT_MS / 4);
  scene.accept(TIMEOUT_MS / 2);
  await scene.run(2 * STEP_MS);
  scene.isIsolated = true;
  await scene.run((TIMEOUT_MS / 2) * (7 / 8) - 3 * STEP_MS);
  assert(!lease.hasExpired);
  await scene.run(STEP_MS);
  assert(lease.hasExpired);
});

test('a session that is resumed with a longer timeout has a lease for its first one', async () => {
  const scene = new Scene({ resume: new Scene().client.session! }, 30 * TIMEOUT_MS);
  assert.equal(scene.client.sessionTimeoutMs, 30 * TIMEOUT_MS);
  const lease = HolderLease.of(scene.client);
  lease.retain(() => {});
  await scene.run(2 * STEP_MS);
  for (let ms = 0; ms < 2 * TIMEOUT_MS; ms += STEP_MS) {
    assert(lease.allowsEntry && lease.remainingMs < TIMEOUT_MS);
    await scene.run(STEP_MS);
  }
});

test('the end of a lease is reported soon after a suspend, in which timers stand still', async () => {
  const scene = new Scene();
  const lease = HolderLease.of(scene.client);
  let isTold = false;
  lease.retain(() => {
    isTold = lease.hasExpired;
  });
  await scene.run(2 * STEP_MS);
  const { clock } = scene.world.ports;
  const { monotonicMs } = clock;
  clock.monotonicMs = () => monotonicMs() + TIMEOUT_MS;
  assert(lease.hasExpired && !isTold);
  scene.world.advance(250);
  assert(isTold);
});
