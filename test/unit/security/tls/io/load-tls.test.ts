import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { duplexPair } from 'node:stream';
import { test } from 'node:test';
import { connect, createSecureContext, TLSSocket } from 'node:tls';
import { loadTls } from '../../../../../security/tls/io/load-tls.ts';
import type {
  StoreFile,
  TlsContext,
  TlsSettings,
} from '../../../../../security/tls/tls-settings.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import {
  PASSWORD,
  readTlsVector,
  TLS_VECTORS,
} from '../../../../support/vectors/tls/tls-vectors.ts';

const SETTINGS: TlsSettings = {
  keyStore: null,
  trustStore: null,
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.3',
  cipherSuites: null,
};

function vector(name: string): StoreFile {
  return { path: path.join(TLS_VECTORS, name), type: null, password: PASSWORD };
}

/** Connects a client to a server in this process; returns the error of the client, if any. */
async function connectBoth(
  server: TlsContext,
  client: TlsContext,
): Promise<{ readonly error: string | null; readonly cipher: string }> {
  const [near, far] = duplexPair();
  const accepted = new TLSSocket(far, {
    isServer: true,
    secureContext: createSecureContext(server),
  });
  const socket = connect({ ...client, socket: near, host: 'localhost', rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  const result = {
    error: socket.authorizationError?.toString() ?? null,
    cipher: socket.getCipher().standardName,
  };
  socket.destroy();
  accepted.destroy();
  return result;
}

test('loadTls returns a context with which both sides connect', async () => {
  const server = await loadTls({ ...SETTINGS, keyStore: vector('java17.p12') });
  const client = await loadTls({ ...SETTINGS, trustStore: vector('java-trust.jks') });
  assert.equal((await connectBoth(server, client)).error, null);
  const untrusting = await loadTls(SETTINGS);
  assert.equal((await connectBoth(server, untrusting)).error, 'SELF_SIGNED_CERT_IN_CHAIN');
});

test('loadTls trusts an authority without the one that certified it', async (t) => {
  const folder = await makeTempDir('load-tls');
  t.after(() => folder.remove());
  const file = path.join(folder.path, 'issuer.pem');
  const [, issuer = ''] = readTlsVector('client-chain.pem')
    .toString()
    .split(/(?<=-\n)(?=-)/);
  await writeFile(file, issuer);
  const trustStore = { path: file, type: null, password: '' };
  const server = await loadTls({ ...SETTINGS, keyStore: vector('openssl3.p12') });
  const client = await loadTls({ ...SETTINGS, trustStore });
  assert.equal((await connectBoth(server, client)).error, null);
});

test('loadTls permits only the configured cipher suites', async () => {
  const cipherSuites = ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384'];
  const server = await loadTls({ ...SETTINGS, keyStore: vector('java.jks'), cipherSuites });
  const client = await loadTls(SETTINGS);
  assert.equal((await connectBoth(server, client)).cipher, cipherSuites[0]);
});

test('loadTls names the file and its setting in errors', async () => {
  const keyStore = { ...vector('java.jks'), password: 'wrong' };
  await assert.rejects(loadTls({ ...SETTINGS, keyStore }), {
    name: 'KeyStoreError',
    message:
      `cannot read ${keyStore.path} (keyStore.location): the password is wrong; ` +
      'correct the password in the configuration',
  });
  await assert.rejects(loadTls({ ...SETTINGS, trustStore: vector('missing') }), {
    code: 'UNREADABLE',
    message: /missing \(trustStore\.location\): ENOENT/,
  });
});

test('loadTls reads a password from a file, without the line break at its end', async (t) => {
  const folder = await makeTempDir('load-tls');
  t.after(() => folder.remove());
  const passwordPath = path.join(folder.path, 'password');
  const keyStore = { ...vector('java.jks'), password: 'wrong', passwordPath };
  await assert.rejects(loadTls({ ...SETTINGS, keyStore }), {
    code: 'UNREADABLE',
    message: /password \(keyStore\.passwordPath\): ENOENT/,
  });
  const expected = await loadTls({ ...SETTINGS, keyStore: vector('java.jks') });
  for (const end of ['', '\n', '\r\n']) {
    await writeFile(passwordPath, PASSWORD + end);
    assert.deepEqual(await loadTls({ ...SETTINGS, keyStore }), expected);
  }
});
