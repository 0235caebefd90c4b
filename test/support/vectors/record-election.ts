/**
 * Records what Apache ZooKeeper servers say on their election ports, into
 * test/support/vectors/election: see README.md.
 *
 *   ZOOKEEPER_CLASSPATH='lib/*' node dist/test/support/vectors/record-election.js
 */
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import {
  type ElectionEndpoint,
  encodeInitialMessage,
  readInitialMessage,
} from '../../../protocol/election-handshake.ts';
import { FrameReader } from '../../../protocol/framing.ts';
import { INT64_ZERO, int64FromNumber } from '../../../protocol/int64.ts';
import {
  encodeNotification,
  PEER_STATE_CODES,
  type PeerState,
} from '../../../protocol/notification.ts';
import { startApache } from '../apache-server.ts';
import { frame } from '../frames.ts';
import { freePort } from '../free-port.ts';
import { makeTempDir } from '../temp-dir.ts';
import type { TestServer } from '../test-server.ts';
import { ELECTION_RECORDING, type RecordedElectionMessage } from './election-vectors.ts';

/**
 * The recorder's own sid: larger than those of two servers, so that it dials them; smaller than the
 * observer's.
 */
const RECORDER = 3;
const OBSERVER = 4;
const MAX_FRAME_BYTES = 524_288;
const PATIENCE_MS = 30_000;

type Ensemble = {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
  readonly addressCount: number;
  readonly javaProperties?: Readonly<Record<string, string>>;
};

const ENSEMBLES: readonly Ensemble[] = [
  { name: 'majority', config: {}, addressCount: 1 },
  { name: 'reconfigEnabled', config: { reconfigEnabled: 'true' }, addressCount: 1 },
  {
    name: 'hierarchical',
    config: {
      'group.1': '1:2',
      'group.2': '3',
      // None for server 1: it gets the default.
      'weight.2': '1',
      'weight.3': '0',
    },
    addressCount: 1,
  },
  {
    name: 'multiAddress',
    config: {},
    addressCount: 2,
    // In zoo.cfg it may be read after the server lines that need it.
    javaProperties: { 'zookeeper.multiAddress.enabled': 'true' },
  },
];

/** Server 3, which listens on its election port, dials the smaller sids, and keeps what comes. */
class Recorder {
  readonly messages: RecordedElectionMessage[] = [];
  readonly #name: string;
  readonly #sockets = new Map<number, Socket>();
  readonly #endpoints = new Map<number, ElectionEndpoint>();
  readonly #servers: Server[] = [];

  constructor(name: string) {
    this.#name = name;
  }

  async listen(endpoint: ElectionEndpoint): Promise<void> {
    const server = createServer((socket) => this.#accept(socket));
    this.#servers.push(server);
    server.listen(endpoint);
    await once(server, 'listening');
  }

  /** The larger sid dials; that is what the other waits for. */
  #dialBack(sid: number, endpoint: ElectionEndpoint): void {
    this.#endpoints.set(sid, endpoint);
    const socket = connect({ ...endpoint, noDelay: true });
    // Of several addresses one may not be listened on yet.
    socket.once('error', () => {
      setTimeout(() => {
        if (this.#sockets.get(sid) === socket) this.#dialBack(sid, endpoint);
      }, 200).unref();
    });
    socket.write(encodeInitialMessage({ sid: int64FromNumber(RECORDER), endpoints: [endpoint] }));
    this.#read(socket, sid, Buffer.alloc(0));
  }

  /**
   * Asks a server for its vote, as one does that has just started, until it says that it is in a
   * state.
   */
  async askUntil(sid: number, state: PeerState): Promise<void> {
    const code = PEER_STATE_CODES[state].toString(16).padStart(8, '0');
    const has = (): boolean =>
      this.messages.some(({ from, bytes }) => from === sid && bytes.startsWith(code));
    const deadline = performance.now() + PATIENCE_MS;
    while (!has()) {
      if (performance.now() > deadline) throw new Error(`${this.#name}: ${sid} is not ${state}`);
      // A server that takes over a configuration drops its connections, and dials nobody once it
      // has a leader.
      const endpoint = this.#endpoints.get(sid);
      if (this.#sockets.get(sid)?.closed && endpoint !== undefined) this.#dialBack(sid, endpoint);
      this.#ask(sid);
      await delay(500);
    }
  }

  #ask(sid: number): void {
    const body = encodeNotification({
      state: 'LOOKING',
      leader: int64FromNumber(RECORDER),
      zxid: INT64_ZERO,
      electionEpoch: int64FromNumber(1),
      peerEpoch: INT64_ZERO,
      config: '',
      lineage: null,
    });
    this.#sockets.get(sid)?.write(frame(body));
  }

  async until(what: (message: RecordedElectionMessage) => boolean): Promise<void> {
    const deadline = performance.now() + PATIENCE_MS;
    while (!this.messages.some(what)) {
      if (performance.now() > deadline) throw new Error(`${this.#name}: ${what} did not come`);
      await delay(20);
    }
  }

  close(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets.values()) socket.destroy();
    this.#sockets.clear();
  }

  #accept(socket: Socket): void {
    let received: Buffer = Buffer.alloc(0);
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      const reading = readInitialMessage(received);
      if (reading.kind === 'more') return;
      if (reading.kind === 'invalid') throw new Error(reading.reason);
      socket.off('data', onData);
      const sid = reading.message.sid.lo;
      this.#keep(sid, 'initialMessage', received.subarray(0, reading.bytes));
      if (sid > RECORDER) this.#read(socket, sid, received.subarray(reading.bytes));
      else if (this.#sockets.get(sid)?.closed !== false) {
        this.#dialBack(sid, reading.message.endpoints[0]!);
      }
    };
    socket.on('data', onData);
    socket.on('error', () => socket.destroy());
  }

  #read(socket: Socket, sid: number, rest: Buffer): void {
    const frames = new FrameReader(MAX_FRAME_BYTES);
    const onData = (chunk: Buffer): void => {
      frames.push(chunk);
      while (frames.next() === 'frame') {
        this.#keep(sid, 'notification', frames.buffer.subarray(frames.start, frames.end));
      }
    };
    this.#sockets.get(sid)?.destroy();
    this.#sockets.set(sid, socket);
    socket.on('data', onData);
    socket.on('error', () => socket.destroy());
    if (rest.length > 0) onData(rest);
  }

  #keep(from: number, kind: RecordedElectionMessage['kind'], bytes: Buffer): void {
    const message = { ensemble: this.#name, from, kind, bytes: bytes.toString('hex') };
    if (this.messages.some((known) => JSON.stringify(known) === JSON.stringify(message))) return;
    this.messages.push(message);
  }
}

async function record(ensemble: Ensemble): Promise<Recorder> {
  const temp = await makeTempDir('vectors');
  const recorder = new Recorder(ensemble.name);
  const config: Record<string, string> = { tickTime: '500', initLimit: '20', syncLimit: '10' };
  const own: ElectionEndpoint[] = [];
  for (const sid of [1, 2, RECORDER, OBSERVER]) {
    const addresses: string[] = [];
    for (let index = 0; index < ensemble.addressCount; index++) {
      const electionPort = await freePort();
      // Of several addresses each is another one of the loopback network.
      const host = `127.0.0.${index + 1}`;
      if (sid === RECORDER) own.push({ host, port: electionPort });
      addresses.push(`${host}:${await freePort()}:${electionPort}`);
    }
    const role = sid === OBSERVER ? ':observer' : '';
    config[`server.${sid}`] = addresses.map((address) => address + role).join('|');
  }
  Object.assign(config, ensemble.config);
  const start = async (sid: number): Promise<TestServer> => {
    const dataDir = path.join(temp.path, String(sid));
    await mkdir(dataDir);
    await writeFile(path.join(dataDir, 'myid'), `${sid}\n`);
    const { javaProperties = {} } = ensemble;
    return startApache({
      dataDir,
      config: sid === OBSERVER ? { ...config, peerType: 'observer' } : config,
      javaProperties,
    });
  };
  const servers: TestServer[] = [];
  try {
    for (const endpoint of own) await recorder.listen(endpoint);
    servers.push(...(await Promise.all([start(1), start(2)])));
    for (const sid of [1, 2]) {
      await recorder.until(({ from, kind }) => from === sid && kind === 'notification');
    }
    await recorder.askUntil(1, 'FOLLOWING');
    await recorder.askUntil(2, 'LEADING');
    servers.push(await start(OBSERVER));
    await recorder.until(({ from, kind }) => from === OBSERVER && kind === 'notification');
    await recorder.askUntil(OBSERVER, 'OBSERVING');
  } finally {
    recorder.close();
    for (const server of servers) await server.stop();
    await temp.remove();
  }
  process.stdout.write(`${ensemble.name}: ${recorder.messages.length} messages\n`);
  return recorder;
}

const lines: string[] = [];
for (const ensemble of ENSEMBLES) {
  const { messages } = await record(ensemble);
  lines.push(...messages.map((message) => `${JSON.stringify(message)}\n`));
}
await mkdir(path.dirname(ELECTION_RECORDING), { recursive: true });
await writeFile(ELECTION_RECORDING, lines.join(''));
