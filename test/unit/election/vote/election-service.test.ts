import { deepEqual, equal, ok } from 'node:assert/strict';
import { connect } from 'node:net';
import { test } from 'node:test';
import { TcpNetwork } from '../../../../election/io/tcp-network.ts';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../election/membership/server-id.ts';
import {
  ElectionService,
  type ElectionServiceEvents,
  type ElectionServiceOptions,
} from '../../../../election/vote/election-service.ts';
import { SystemClock } from '../../../../server/io/system-clock.ts';
import { SimClock } from '../../../sim/clock.ts';
import { SimPeerNetwork } from '../../../sim/peer-network.ts';
import { EventQueue } from '../../../support/event-queue.ts';
import { freePort } from '../../../support/free-port.ts';
import { Random } from '../../../support/random.ts';
import { toZxid } from './election-scenario.ts';

const SILENT = { debug: () => {}, info: () => {}, warn: () => {} };

function options(id: number, config: QuorumConfig, port: number): ElectionServiceOptions {
  return {
    myId: toServerId(id),
    learnerType: 'participant',
    committed: config,
    lastSeen: null,
    reconfigEnabled: false,
    lineage: null,
    minNotificationIntervalMs: 200,
    maxNotificationIntervalMs: 60_000,
    finalizeWaitMs: 200,
    listen: [{ host: null, port }],
    bindRetryCount: 3,
    bindRetryDelayMs: 1000,
    connectTimeoutMs: 5000,
    maxHandshakeCount: 8,
    maxNonMemberCount: 8,
  };
}

function telling(tell: (what: string) => void): ElectionServiceEvents {
  return {
    onElected: (role, { vote }) => tell(`${role} ${vote.leader}`),
    onRevoked: () => tell('revoked'),
    onNewerConfig: () => tell('newer configuration'),
    onVoterLooking: (from) => tell(`${from} looks`),
    onVoteNeeded: () => {},
    onConflict: (voter, conflict) => tell(`${voter}: ${conflict}`),
    onEmptyLeader: (leader) => tell(`${leader} has no data`),
    onOtherList: (voter) => tell(`${voter} has other server lines`),
    onListening: () => tell('listening'),
    onListenFailed: (reason) => tell(reason),
  };
}

test('a port in use is retried three times at growing intervals', () => {
  const clock = new SimClock();
  const network = new SimPeerNetwork({ clock, random: new Random(1) }).startHost('zk1');
  const other = network.listen([{ host: null, port: 3888 }], {
    onListening: () => {},
    onLink: () => ({ onData: () => {}, onClosed: () => {} }),
    onFailed: () => {},
  });
  const start = clock.monotonicMs();
  const told: string[] = [];
  const config = QuorumConfig.parse('server.1=zk1:2888:3888');
  const make = (): ElectionService =>
    new ElectionService(
      options(1, config, 3888),
      { network, clock, trace: SILENT },
      telling((what) => {
        told.push(`${clock.monotonicMs() - start} ${what}`);
      }),
    );
  const pass = (): void => {
    for (let at = clock.nextTimerMs; at !== undefined; at = clock.nextTimerMs) {
      clock.pass(at - clock.monotonicMs());
      clock.fireTimers();
    }
  };
  make().start();
  pass();
  deepEqual(told, ['7000 address already in use: 3888']);
  const second = make();
  second.start();
  clock.fireTimers();
  other.close();
  pass();
  deepEqual(told.slice(1), ['8000 listening']);
  second.look({ zxid: toZxid('0.0'), currentEpoch: { hi: 0, lo: 0 } });
  deepEqual(told.slice(2), ['8000 LEADING 1'], 'an ensemble of one needs nobody');
  second.stop();
});

test('three servers elect a leader over TCP while other clients send nothing, garbage or too much', async (t) => {
  const ports = [await freePort(), await freePort(), await freePort()];
  const lines = ports.map((port, index) => `server.${index + 1}=127.0.0.1:${port - 1}:${port}`);
  const config = QuorumConfig.parse(lines.join('\n'));
  const told = new EventQueue<string>();
  const services = ports.map((port, index) => {
    const id = index + 1;
    // The first to decide can still receive the votes of the others.
    const events = { ...telling((what) => told.push(`${id} ${what}`)), onVoterLooking: () => {} };
    const world = { network: new TcpNetwork(), clock: new SystemClock(), trace: SILENT };
    return new ElectionService(options(id, config, port), world, events);
  });
  t.after(() => {
    for (const service of services) service.stop();
  });
  for (const service of services) service.start();
  for (let count = 0; count < 3; count++) ok((await told.next()).endsWith('listening'));
  for (const port of ports) {
    for (const bytes of ['', 'GET / HTTP/1.1\r\n\r\n', '\xff'.repeat(4000)]) {
      const socket = connect({ host: '127.0.0.1', port });
      socket.on('error', () => socket.destroy());
      socket.write(bytes, 'latin1');
      t.after(() => socket.destroy());
    }
  }
  for (const [index, service] of services.entries()) {
    const zxid = toZxid(index === 1 ? '1.9' : '1.5');
    service.look({ zxid, currentEpoch: { hi: 0, lo: 1 } });
  }
  const elected = [await told.next(), await told.next(), await told.next()].sort();
  deepEqual(elected, ['1 FOLLOWING 2', '2 LEADING 2', '3 FOLLOWING 2']);
  equal(services[0]!.vote?.leader, 2);
});
