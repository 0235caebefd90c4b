/**
 * Clients that send requests and do not read the replies, or send without a pause, in plain text
 * and with TLS. The server limits what it keeps for them, disconnects those that do not read, and
 * serves the others.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import path from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { ConnectionOptions } from 'node:tls';
import { promisify } from 'node:util';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { scrape } from '../../compat/monitoring/prometheus-program.ts';
import {
  type Certificates,
  makeCertificates,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { bytesOf, frame, request } from '../../support/frames.ts';
import { metric } from '../../support/metric.ts';
import { skipWithoutOkapi, startOkapi } from '../../support/okapi-server.ts';
import type { SteadyWriter } from '../../support/steady-clients.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';
import { ANSWER_TIMEOUT_MS, WireClient } from '../../support/wire-client.ts';
import { residentBytes, startWitness } from './bad-input-witness.ts';
import { failingFiles } from './failing-files.ts';

const BIG_BYTES = 900_000;
/** Length, ReplyHeader, length of the data, data, Stat. */
const BIG_REPLY_BYTES = 4 + 16 + 4 + BIG_BYTES + 68;
const SESSION_MS = 4_000;
/** Timeout of the sessions that must not expire. */
const LONG_SESSION_MS = 60_000;
/**
 * With its garbage, a correct server grows by up to 280 MiB during the floods. One that kept their
 * requests would grow by 770 MiB.
 */
const FLOOD_GROWTH_LIMIT_BYTES = 600 << 20;
/**
 * The kernel buffers at most 108 MiB for three clients, and the server 9 MiB. A server that went on
 * answering them would write 5 GiB.
 */
const UNREAD_LIMIT_BYTES = 250 << 20;
/** A server stops answering after 1 MiB and two replies. */
const KEPT_REPLIES_LIMIT_BYTES = 8 << 20;
/** Requests of the floods that fit into the largest window of uncommitted bytes. */
const OUTSTANDING_LIMIT = 170;
/** Requests of each of three floods, 770 MiB in all. */
const FLOOD_REQUESTS = 5400;
/** The outstanding requests of the floods have 8 MiB, and the kernel buffers at most 108 MiB. */
const ACCEPTED_LIMIT_BYTES = 350 << 20;
const PING = frame(request(-2, OpCode.ping));

const SECURITIES = [
  { name: 'plain text', usesTls: false, skip: skipWithoutOkapi() },
  { name: 'TLS', usesTls: true, skip: skipWithoutOkapi() || skipWithoutCertificates('pem') },
] as const;
let directory: TempDir;
let certificates: Certificates;

before(async () => {
  directory = await makeTempDir('slow-reader');
  if (skipWithoutCertificates('pem') !== false) return;
  certificates = await makeCertificates(directory.path, { formats: 'pem' });
});
after(() => directory.remove());

/** A server with a healthy client. */
class Scene {
  readonly server: TestServer;
  readonly #security: ConnectionOptions | undefined;
  readonly #witness: SteadyWriter;

  private constructor(
    server: TestServer,
    security: ConnectionOptions | undefined,
    witness: SteadyWriter,
  ) {
    this.server = server;
    this.#security = security;
    this.#witness = witness;
  }

  static async start(
    t: TestContext,
    usesTls: boolean,
    env: Readonly<Record<string, string>> = {},
  ): Promise<Scene> {
    const files = usesTls
      ? {
          'client.portUnification': 'true',
          'ssl.clientAuth': 'none',
          'ssl.keyStore.location': certificates.server.pem,
        }
      : {};
    const config = {
      tickTime: '500',
      maxSessionTimeout: String(LONG_SESSION_MS),
      maxClientCnxns: '0',
      ...files,
    };
    const server = await startOkapi({ config, env });
    t.after(() => server.stop());
    const security = usesTls ? { ca: readFileSync(certificates.ca.pem) } : undefined;
    const witness = await startWitness(server.port);
    return new Scene(server, security, witness);
  }

  openSession(timeoutMs: number): Promise<WireClient> {
    return WireClient.withSession({ port: this.server.port, tls: this.#security }, timeoutMs);
  }

  /** Fails unless the healthy client was served. */
  async end(): Promise<void> {
    await this.#witness.stop();
  }

  /** Fails unless the server reports so many slow readers. Returns what it kept for the first. */
  async assertSlowReaders(count: number): Promise<number> {
    assert.equal(await this.metric('zk_slow_reader_disconnect_count'), count);
    const unsent = (): string | undefined =>
      /"unsentBytes":(\d+).*does not read its replies/.exec(this.server.log())?.[1];
    await until(
      () => unsent() !== undefined,
      () => `no log line says so:\n${this.server.log().slice(-2000)}`,
    );
    return Number(unsent());
  }

  metric(name: string): Promise<number> {
    return metric(this.server.port, name);
  }
}

/**
 * Waits until the server has closed the connection of a client that does not read, and so does not
 * notice it immediately.
 */
async function untilDisconnected(client: WireClient): Promise<void> {
  const deadline = performance.now() + ANSWER_TIMEOUT_MS;
  while (!client.closed) {
    assert.ok(performance.now() < deadline, 'the server keeps a client that does not read');
    // Only a client that writes learns that the connection is closed.
    client.send(PING);
    await delay(100);
  }
}

/** Body of a getData request for the znode of `createBig`. */
const GET_BIG = bytesOf((w) => {
  w.writeString('/big');
  w.writeBool(false);
});

/** Creates a large znode, and returns the client that did it. */
async function createBig({ server }: Scene): Promise<OkapiClient> {
  const owner = await connect(`127.0.0.1:${server.port}`);
  await owner.create('/big', Buffer.alloc(BIG_BYTES, 0x78));
  return owner;
}

for (const { name, usesTls, skip } of SECURITIES) {
  test(`${name}: the server disconnects a client that requests large data and never reads`, {
    skip,
  }, async (t) => {
    const scene = await Scene.start(t, usesTls);
    const owner = await createBig(scene);
    const clients = await Promise.all([1, 2, 3].map(() => scene.openSession(SESSION_MS)));
    for (const client of clients) {
      client.socket.pause();
      // The replies for each client have nearly two gigabytes.
      for (let xid = 1; xid <= 2000; xid += 1)
        client.send(frame(request(xid, OpCode.getData, GET_BIG)));
    }
    await Promise.all(clients.map((client) => untilDisconnected(client)));
    const keptBytes = await scene.assertSlowReaders(clients.length);
    assert.ok(keptBytes < KEPT_REPLIES_LIMIT_BYTES, `the server kept ${keptBytes} bytes`);
    const repliedBytes = await scene.metric('zk_response_bytes');
    t.diagnostic(`the server wrote ${repliedBytes >> 20} MiB of replies`);
    assert.ok(repliedBytes > clients.length * BIG_BYTES, 'the metric counts these replies');
    assert.ok(repliedBytes < UNREAD_LIMIT_BYTES, `the server wrote ${repliedBytes} bytes`);
    await owner.close();
    await scene.end();
  });
}

for (const { name, usesTls, skip } of SECURITIES) {
  test(`${name}: the server disconnects a watcher that never reads`, { skip }, async (t) => {
    const scene = await Scene.start(t, usesTls);
    const { port } = scene.server;
    // The path is the largest part of an event.
    const longPath = `/flood/${'x'.repeat(20_000)}`;
    const owner = await connect(`127.0.0.1:${port}`);
    await owner.create('/flood');
    await owner.create(longPath);
    const watch = bytesOf((w) => {
      w.writeString('/flood');
      w.writeInt(1);
    });
    // The session timeout is long, so that the connection ends because of the backlog and not
    // because of silence.
    const watcher = await scene.openSession(LONG_SESSION_MS);
    watcher.send(frame(request(1, OpCode.addWatch, watch)));
    await watcher.expect(() => watcher.peek().length === 1);
    watcher.socket.pause();
    const changes = Array.from({ length: 3000 }, () => owner.setData(longPath, null));
    await Promise.all(changes);
    await untilDisconnected(watcher);
    // A stalled client may keep a quarter of the budget. All events of the test have 57 MiB.
    const shareBytes = (await scene.metric('zk_memory_budget_limit_bytes')) / 4;
    assert.ok((await scene.assertSlowReaders(1)) > shareBytes);
    await until(async () => (await scene.metric('zk_memory_budget_used_bytes')) < 1 << 20);
    await owner.close();
    await scene.end();
  });
}

for (const { name, usesTls, skip } of SECURITIES) {
  test(`${name}: the server sends everything to a client that reads slowly`, {
    skip,
  }, async (t) => {
    const scene = await Scene.start(t, usesTls);
    const owner = await createBig(scene);
    const client = await scene.openSession(LONG_SESSION_MS);
    const requests = 60;
    for (let xid = 1; xid <= requests; xid += 1) {
      client.send(frame(request(xid, OpCode.getData, GET_BIG)));
    }
    // 54 MB, with a pause after each part.
    let receivedBytes = 0;
    client.socket.on('data', (chunk) => {
      client.take();
      receivedBytes += chunk.length;
      client.socket.pause();
      setTimeout(() => client.socket.resume(), 2);
    });
    for (let count = 1; count <= requests; count += 1) {
      await client.expect(() => receivedBytes >= count * BIG_REPLY_BYTES);
    }
    assert.equal(receivedBytes, requests * BIG_REPLY_BYTES);
    assert.equal(await scene.metric('zk_slow_reader_disconnect_count'), 0);
    client.disconnect('fin');
    await owner.close();
    await scene.end();
  });
}

/** A client that sends `FLOOD_REQUESTS` writes as fast as its socket accepts them. */
class Flood {
  sentBytes = 0;
  /** Resolves when all requests are sent. */
  readonly sent: Promise<void>;

  constructor(client: WireClient, readsReplies: boolean) {
    client.socket.removeAllListeners('data');
    if (readsReplies) client.socket.resume();
    else client.socket.pause();
    this.sent = this.#send(client.socket);
    // The test awaits it later.
    this.sent.catch(() => undefined);
  }

  async #send(socket: Socket): Promise<void> {
    const body = bytesOf((w) => {
      w.writeString('/target');
      w.writeBuffer(Buffer.alloc(50_000, 0x79));
      w.writeInt(-1);
    });
    const write = promisify<Buffer, void>(socket.write).bind(socket);
    for (let xid = 1; xid <= FLOOD_REQUESTS; xid += 1) {
      const bytes = frame(request(xid, OpCode.setData, body));
      await write(bytes);
      this.sentBytes += bytes.length;
    }
  }
}

/**
 * Returns the bytes that the floods have sent when they make no more progress. A slow machine can
 * only make the result smaller.
 */
async function bytesAtStandstill(floods: readonly Flood[]): Promise<number> {
  for (let last = -1; ; await delay(300)) {
    const total = floods.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
    if (total === last) return total;
    last = total;
  }
}

for (const { name, usesTls, skip } of SECURITIES) {
  test(`${name}: the server stops reading writes while its disk stalls, and then applies all`, {
    skip: skip || (process.platform === 'linux' ? false : 'needs LD_PRELOAD'),
  }, async (t) => {
    const preload = await failingFiles(t, 'stall');
    if (preload === null) return;
    const stallFile = path.join(directory.path, `${name}.stall`);
    t.after(() => rm(stallFile, { force: true }));
    const scene = await Scene.start(t, usesTls, { ...preload, STALL_FILE: stallFile });
    const owner = await connect(`127.0.0.1:${scene.server.port}`);
    await owner.create('/target');
    const version = async (): Promise<number> => (await owner.getData('/target')).stat.version;
    const clients = await Promise.all([1, 2, 3].map(() => scene.openSession(LONG_SESSION_MS)));

    const beforeBytes = await residentBytes(scene.server.pid);
    await writeFile(stallFile, '');
    const floods = clients.map((client, index) => new Flood(client, index > 0));
    const outstanding = (): Promise<number> => scene.metric('zk_outstanding_requests');
    // If the healthy client has just met another writer, floods wait for a round instead of room.
    const roundWaits = async (): Promise<number> => {
      const text = await scrape(scene.server.port);
      return Number(/^okapi_flood_waits_total (\d+)/m.exec(text)![1]);
    };
    await until(
      async () =>
        (await scene.metric('zk_backpressured_connections')) + (await roundWaits()) >=
        clients.length,
      () => 'the server does not stop reading',
    );
    const acceptedBytes = await bytesAtStandstill(floods);
    t.diagnostic(`during the stall, the clients sent ${acceptedBytes >> 20} MiB`);
    assert.ok(acceptedBytes < ACCEPTED_LIMIT_BYTES, `the clients sent ${acceptedBytes >> 20} MiB`);
    const count = await outstanding();
    assert.ok(count <= OUTSTANDING_LIMIT, `${count} requests are outstanding`);
    assert.equal(await version(), 0, 'the disk stalls');

    await rm(stallFile);
    await Promise.all(floods.map(({ sent }) => sent));
    await until(
      async () => (await version()) === clients.length * FLOOD_REQUESTS,
      () => 'the server has not applied all writes',
    );
    const grownBytes = (await residentBytes(scene.server.pid)) - beforeBytes;
    t.diagnostic(`the server grew by ${grownBytes >> 20} MiB`);
    assert.ok(grownBytes < FLOOD_GROWTH_LIMIT_BYTES, `the server grew by ${grownBytes >> 20} MiB`);
    for (const client of clients) client.disconnect('fin');
    await owner.close();
    await scene.end();
  });
}

for (const { name, usesTls, skip } of SECURITIES) {
  test(`${name}: the server disconnects clients that leave large frames incomplete`, {
    skip,
  }, async (t) => {
    const scene = await Scene.start(t, usesTls);
    const announced = Buffer.alloc(4);
    announced.writeInt32BE(0xfffff, 0);
    const clients = await Promise.all(
      Array.from({ length: 100 }, () => scene.openSession(SESSION_MS)),
    );
    for (const client of clients) {
      client.send(announced);
      client.send(Buffer.alloc(700_000));
    }
    // No more bytes arrive, so the sessions expire.
    await Promise.all(clients.map((client) => client.expect(() => false)));
    // The healthy client, and the connection that asks.
    await until(
      async () => (await scene.metric('zk_num_alive_connections')) === 2,
      () => 'the server keeps connections',
    );
    await scene.end();
  });
}
