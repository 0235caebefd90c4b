/**
 * Two machines share a virtual address through leases in a real ensemble. The kernel's packet
 * filter is simulated: it is the only part that needs root.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { AgentAccess } from '../../../cli/vip/io/agent-access.ts';
import { nodePorts } from '../../../client/io/node-ports.ts';
import type { Sockets } from '../../../client/io/sockets.ts';
import type { EnsembleSessions } from '../../../vip/lease/ensemble-sessions.ts';
import { openEnsemble } from '../../../vip/lease/io/open-ensemble.ts';
import { LeaseDriver } from '../../../vip/lease/lease-driver.ts';
import type { LeaseProblem, LeaseState } from '../../../vip/lease/lease-events.ts';
import { leasePath, requestPath } from '../../../vip/lease/lease-paths.ts';
import { openForMs } from '../../../vip/lease/lease-timing.ts';
import type { Fence, WriteResult } from '../../../vip/lease/ports.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { ChildHandle } from '../../support/child-handle.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN, skipWithoutOkapi } from '../../support/okapi-server.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const PATHS = [leasePath('test', '10.0.0.5'), leasePath('test', 'fd00::5')];

/** A filter in memory. It does not protect from an agent that stands still, as the kernel does. */
class MemoryFence implements Fence {
  #openUntilMs = 0;

  get isOpen(): boolean {
    return performance.now() < this.#openUntilMs;
  }

  /** Time at which it closes unless the lease is renewed. */
  get openUntilMs(): number {
    return this.#openUntilMs;
  }

  prepare(onDone: (isOpen: boolean) => void): void {
    setImmediate(() => onDone(this.isOpen));
  }

  open(endMs: number, onDone: (isDone: boolean) => void): void {
    this.#openUntilMs = performance.now() + openForMs(performance.now(), endMs);
    setImmediate(() => onDone(true));
  }

  silence(onDone: (isDone: boolean) => void): void {
    this.#openUntilMs = 0;
    setImmediate(() => onDone(true));
  }
}

/** An agent with its own sessions. */
class Machine {
  readonly name: string;
  readonly fence: MemoryFence = new MemoryFence();
  readonly #ensemble: EnsembleSessions;
  readonly #driver: LeaseDriver;
  state: LeaseState | null = null;
  problem: LeaseProblem | null = null;

  constructor(facts: {
    readonly name: string;
    readonly priority: number;
    readonly servers: string;
    readonly password: string;
    readonly t: TestContext;
    /** Default 3000. */
    readonly leaseMs?: number;
    readonly sockets?: Sockets;
  }) {
    const { name, priority, servers, password, leaseMs = 3000, sockets } = facts;
    this.name = name;
    this.#ensemble = openEnsemble({ servers, password, leaseMs }, sockets);
    this.#driver = new LeaseDriver(
      {
        settings: {
          machine: `boot-of-${name}`,
          name,
          paths: PATHS,
          leaseMs,
          startsAsMaster: false,
          nopreempt: false,
          preemptDelayMs: 0,
          onEnsembleLoss: 'release',
          self: name,
          peers: [],
        },
        nonce: priority,
      },
      {
        clock: nodePorts().clock,
        ensemble: this.#ensemble,
        fence: this.fence,
        addresses: { keep: (_validMs, onDone) => setImmediate(onDone), remove: () => {} },
        peers: { ask: () => {}, grant: () => {} },
      },
      {
        onState: (state) => {
          this.state = state;
        },
        onRepeat: () => {},
        onProblem: (problem) => {
          this.problem = problem;
        },
      },
    );
    facts.t.after(() => this.end());
    this.#driver.start();
    this.#driver.setHealth({ priority, hasLostPoints: false, isFaulty: false });
  }

  /** Repeats a command until it is executed: agents that have just started do not hear it. */
  async moveTo(other: Machine): Promise<LeaseState> {
    let count = 0;
    await until(
      () => {
        if (count++ % 40 === 0) this.#driver.move(other.name);
        return other.state?.state === 'master';
      },
      () => `${other.name} does not get the addresses`,
    );
    return other.until('master');
  }

  async leave(): Promise<void> {
    this.#driver.leave();
    await this.until('stopped');
  }

  async end(): Promise<void> {
    this.#driver.abandon();
    await this.#ensemble.close();
  }

  async until(state: LeaseState['state']): Promise<LeaseState> {
    await until(
      () => this.state?.state === state,
      () => `${this.name} is ${JSON.stringify(this.state)}, not ${state}`,
    );
    assert(this.state !== null);
    return this.state;
  }
}

const KINDS: readonly (readonly [MemberKind, string | false])[] = [
  ['okapi', skipWithoutOkapi()],
  ['apache', skipWithoutApache()],
];

for (const [kind, skip] of KINDS) {
  describe(`leases of virtual addresses in an ensemble of ${kind}`, { skip }, () => {
    let ensemble: Ensemble;
    let servers: string;

    before(async () => {
      ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } });
      await ensemble.startAll();
      servers = `${ensemble.connectString}/vips`;
    });

    after(() => ensemble?.remove());

    test('a late reply counts, and its connection stays open', async (t) => {
      const port = Number(/:(\d+)/.exec(servers)?.[1]);
      const proxy = await TcpProxy.start({ port });
      const sessions = openEnsemble({ servers: proxy.address, password: null, leaseMs: 30_000 });
      t.after(() => sessions.close().then(() => proxy.stop()));
      const data = Buffer.from('x');
      await new Promise<void>((resolve) => sessions.create('/late', data, resolve));
      proxy.stall('toClient');
      const result = new Promise<WriteResult>((resolve) =>
        sessions.write([{ path: '/late', version: 0, data }], resolve),
      );
      await until(
        () => proxy.acceptedCount > 1,
        () => 'no standby connection is opened',
      );
      proxy.resume();
      // A copy on another connection would end in a conflict.
      assert.equal((await result).kind, 'written');
    });

    test('one machine answers, through commands, stops and the death of a leader', async (t) => {
      const password = 'secret';
      const a = new Machine({ name: 'a', priority: 100, servers, password, t });
      await a.until('master');
      const b = new Machine({ name: 'b', priority: 80, servers, password, t });
      await b.until('backup');

      const moved = await a.moveTo(b);
      assert.deepEqual(moved, { ...moved, epoch: 2, previous: 'a', why: 'handed over by a' });
      assert(!a.fence.isOpen);
      await a.until('backup');

      const leader = await ensemble.leader();
      await leader.end('SIGKILL');
      await ensemble.leader();
      await until(
        () => b.fence.isOpen || a.fence.isOpen,
        () => 'nobody answers after the death of the leader',
      );
      assert(!(a.fence.isOpen && b.fence.isOpen));

      await b.leave();
      assert.equal((await a.until('master')).previous, 'b');
      await a.leave();
    });

    test('a machine with another password has no say, and is told so', async (t) => {
      const a = new Machine({ name: 'a', priority: 80, servers, password: 'secret', t });
      await a.until('master');
      const stranger = new Machine({ name: 'c', priority: 200, servers, password: 'other', t });
      await until(
        () => stranger.problem === 'password',
        () => 'the mismatch is not reported',
      );
      assert.equal(a.state?.state, 'master');

      // After a change of the password, the machine with the old one has no say any more.
      const changed = openEnsemble({ servers, password: 'other', oldPassword: 'secret' });
      t.after(() => changed.close());
      assert.deepEqual(await changed.adopt(PATHS.flatMap((path) => [path, requestPath(path)])), []);
      await until(
        () => stranger.problem === null && stranger.state?.state === 'master',
        () => 'the new password does not admit its machine',
      );
      assert.notEqual(a.state?.state, 'master');
    });
  });
}

const skipTls = skipWithoutOkapi() || skipWithoutCertificates('pem');

test('an agent keeps its lease while its only server restarts with other certificates', {
  skip: skipTls,
}, async (t) => {
  const temp = await makeTempDir('vip-tls');
  t.after(temp.remove);
  const at = (name: string): string => path.join(temp.path, name);
  const port = await freePort();
  // There is no clientPort, and clients must show a certificate.
  await writeFile(
    at('zoo.cfg'),
    `dataDir=${at('data')}
secureClientPort=${port}
secureClientPortAddress=127.0.0.1
ssl.keyStore.location=${at('keys/server.pem')}
ssl.trustStore.location=${at('keys/ca.pem')}
`,
  );
  await writeFile(
    at('client.cfg'),
    `zookeeper.client.secure=true
zookeeper.ssl.keyStore.location=${at('keys/client.pem')}
zookeeper.ssl.trustStore.location=${at('keys/ca.pem')}
`,
  );
  const startServer = async (): Promise<ChildHandle> => {
    const args = [OKAPI_MAIN, 'server', at('zoo.cfg')];
    const server = new ChildHandle(spawn(process.execPath, args));
    t.after(() => server.end());
    await until(
      () => server.ended || server.log.includes('serving clients'),
      () => `the server does not start:\n${server.log}`,
    );
    return server;
  };

  await makeCertificates(at('keys'), { formats: 'pem' });
  const server = await startServer();
  const access = await AgentAccess.open(at('client.cfg'), () => {});
  t.after(() => access.close());
  const agent = new Machine({
    name: 'a',
    priority: 100,
    servers: `localhost:${port}`,
    password: 'secret',
    t,
    // Longer than a start of the server on a busy machine.
    leaseMs: 10_000,
    sockets: access.sockets,
  });
  const first = await agent.until('master');

  await server.end();
  // Another authority, so that neither side accepts the previous certificate of the other.
  await makeCertificates(at('keys'), { formats: 'pem' });
  await access.reload();
  const { openUntilMs } = agent.fence;
  await startServer();
  await until(
    () => agent.fence.openUntilMs > openUntilMs,
    () => 'the lease is not renewed after the restart',
  );
  assert.deepEqual(agent.state, first);
  await agent.leave();
  assert(!agent.fence.isOpen);
});
