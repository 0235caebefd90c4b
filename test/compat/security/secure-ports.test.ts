/**
 * The ports of Apache ZooKeeper and Okapi that accept TLS, with and without socket threads: plain
 * text beside it, four-letter words, HTTP, the limit of handshakes, and new certificates.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { copyFileSync, readFileSync, renameSync } from 'node:fs';
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import * as tls from 'node:tls';
import { OpCode } from '../../../protocol/op-code.ts';
import { Xid } from '../../../protocol/watch-event.ts';
import { skipWithoutAdminServer } from '../../support/apache-server.ts';
import {
  type Certificates,
  makeCertificates,
  type StoreFiles,
  skipWithoutCertificates,
} from '../../support/certificates.ts';
import { requestFrame } from '../../support/frames.ts';
import { freePort } from '../../support/free-port.ts';
import { metric } from '../../support/metric.ts';
import { runProgram } from '../../support/program.ts';
import { SERVERS } from '../../support/servers.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';
import { WireClient, WireSession } from '../../support/wire-client.ts';
import { skipWithoutJavaSide } from '../java-side.ts';
import { javaProgram, javaSettings, startSecure } from './secure-servers.ts';

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

type Tls = Pick<tls.ConnectionOptions, 'ca' | 'cert' | 'key' | 'maxVersion'>;

function clientOf({ ca, client }: Certificates): Tls {
  const own = readFileSync(client.pem);
  return { ca: readFileSync(ca.pem), cert: own, key: own };
}

function connectTls(port: number, options: Tls): tls.TLSSocket {
  return tls.connect({ host: '127.0.0.1', port, ...options }).on('error', () => {});
}

/** Sends `word`, and returns the reply; an empty one if the server closes the connection. */
async function ask(socket: Socket, word: string, isLast = false): Promise<string> {
  const chunks: Buffer[] = [];
  socket.on('error', () => {});
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  if (isLast) socket.end(word);
  else socket.write(word);
  await new Promise((resolve) => socket.on('close', resolve));
  return Buffer.concat(chunks).toString();
}

// Each test starts a server. All at once would starve each other on two cores.
describe('ports with TLS', { concurrency: 3, skip: skipWithoutCertificates() }, () => {
  let certificates: Certificates;
  let directory: TempDir;
  before(async () => {
    directory = await makeTempDir('secure-ports');
    certificates = await makeCertificates(`${directory.path}/ours`);
  });
  after(() => directory.remove());

  for (const kind of SERVERS) {
    const isApache = kind.name === 'Apache ZooKeeper';

    test(`${kind.name} accepts plain text and TLS on one port`, {
      skip: kind.skip || skipWithoutJavaSide() || skipWithoutAdminServer(),
    }, async (t) => {
      const adminPort = await freePort();
      const { server, plain, securePort } = await startSecure(t, kind, {
        certificates,
        config: {
          'client.portUnification': 'true',
          'admin.enableServer': 'true',
          'admin.serverAddress': '127.0.0.1',
          'admin.serverPort': String(adminPort),
        },
      });
      const own = clientOf(certificates);
      const { stdout } = await runProgram({
        ...javaProgram('SecureClientsMain', []),
        input: [{}, javaSettings(certificates.ca, certificates.client)]
          .map((settings) => [plain, ...Object.entries(settings).map((one) => one.join('='))])
          .map((line) => line.join('\t'))
          .join('\n'),
      });
      assert.equal(stdout, 'ip:127.0.0.1\nip:127.0.0.1 x509:CN=client,O=Okapi\n');

      for (const isLast of [false, true]) {
        assert.equal(await ask(connect(server.port, '127.0.0.1'), 'ruok', isLast), 'imok');
        for (const maxVersion of VERSIONS) {
          for (const port of [server.port, securePort]) {
            const socket = connectTls(port, { ...own, maxVersion });
            assert.equal(await ask(socket, 'ruok', isLast), 'imok');
            const metrics = await ask(connectTls(port, { ...own, maxVersion }), 'mntr', isLast);
            assert.match(metrics, /^zk_version\t3\.\d+\..*\nzk_outstanding_tls_handshake\t0\n/s);
          }
        }
      }

      const sessions = await Promise.all(
        [{ port: securePort, tls: own }, { port: server.port }].map(
          async (target) => (await WireSession.open(target)).socket,
        ),
      );
      const ports = sessions.map(({ localPort }) => localPort);
      const cons = await ask(connectTls(securePort, own), 'cons');
      assert.match(
        cons,
        new RegExp(`^ /127.0.0.1:${ports[0]}\\[1\\]\\(queued=0,recved=1,sent=1,`, 'm'),
      );
      const url = `http://127.0.0.1:${adminPort}/commands/connections`;
      const lists = (await (await fetch(url)).json()) as Record<string, { session_id: number }[]>;
      const addresses = ['secure_connections', 'connections'].map((name) =>
        lists[name]!.map((connection) => Object.entries(connection)[0]),
      );
      assert.deepEqual(
        addresses,
        ports.map((port) => [['remote_socket_address', `127.0.0.1:${port}`]]),
      );
      if (!isApache) {
        const options = { ...own, host: '127.0.0.1', port: securePort, path: '/readyz' };
        const [response] = await once(request(options).end(), 'response');
        assert.match(await text(response), /^ok$/m);
      }
      for (const session of sessions) session.destroy();
    });

    test(`${kind.name} limits the number of handshakes`, { skip: kind.skip }, async (t) => {
      const { server, securePort } = await startSecure(t, kind, {
        certificates,
        config: {
          'netty.server.outstandingHandshake.limit': '2',
          // Apache ZooKeeper ignores the limit otherwise.
          'client.portUnification': 'true',
        },
      });
      const own = clientOf(certificates);
      const reply = (): Promise<string> => ask(connectTls(securePort, own), 'ruok');
      // Apache ZooKeeper does not count some of the first connections.
      const silent: Socket[] = [];
      const isRejected = async (): Promise<boolean> => {
        silent.push(connect(securePort, '127.0.0.1').on('error', () => {}));
        return (await reply()) === '';
      };
      await until(isRejected, () => 'the server accepts every client');
      for (const socket of silent) socket.end();
      await until(
        async () => (await reply()) === 'imok',
        () => 'the server has not noticed that the clients have left',
      );
      assert.ok((await metric(server.port, 'zk_tls_handshake_exceeded')) > 0);
    });

    test(`${kind.name} uses new certificates`, { skip: kind.skip }, async (t) => {
      const place = `${directory.path}/${kind.name}`;
      const next = await makeCertificates(place);
      const replace = (files: StoreFiles, format: 'jks' | 'pkcs12', name: string): string => {
        const file = `${place}/${name}`;
        copyFileSync(files[format], `${file}.new`);
        renameSync(`${file}.new`, file);
        return file;
      };
      const { securePort } = await startSecure(t, kind, {
        certificates,
        config: {
          'client.certReload': 'true',
          'ssl.keyStore.location': replace(certificates.server, 'jks', 'key.jks'),
          'ssl.trustStore.location': replace(certificates.ca, 'pkcs12', 'trust.p12'),
        },
      });
      const [before, after] = [clientOf(certificates), clientOf(next)];
      const session = await WireClient.withSession({ port: securePort, tls: before }, 30_000);
      assert.equal(await ask(connectTls(securePort, after), 'ruok'), '');
      replace(next.server, 'jks', 'key.jks');
      replace(next.ca, 'pkcs12', 'trust.p12');
      await until(
        async () => (await ask(connectTls(securePort, after), 'ruok')) === 'imok',
        () => 'the server still uses the old certificates',
      );
      assert.equal(await ask(connectTls(securePort, before), 'ruok'), '');
      session.send(requestFrame({ op: OpCode.ping }, Xid.PING));
      assert.equal((await session.next())?.readInt32BE(0), Xid.PING);
      session.disconnect('fin');
    });
  }
});
