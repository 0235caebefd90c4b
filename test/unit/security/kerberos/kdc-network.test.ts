import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import {
  KdcNetwork,
  type KdcNetworkOptions,
} from '../../../../security/kerberos/io/kdc-network.ts';
import { freePort } from '../../../support/free-port.ts';
import { skipWithoutAddresses } from '../../../support/loopback.ts';
import { limitOfWine } from '../../../support/platform.ts';

const skip =
  limitOfWine('two addresses cannot have the same UDP port') ||
  (await skipWithoutAddresses('127.0.0.2', '127.0.0.3'));
const REQUEST = Buffer.from('request');
const REPLY = Buffer.from('6b0102', 'hex');
const FRAMED = Buffer.from('000000036b0102', 'hex');

async function listen(t: TestContext, onRequest: (socket: Socket) => void): Promise<string> {
  const server = createServer((socket) => {
    socket.on('error', () => {}).once('data', () => onRequest(socket));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function network(kdcs: readonly string[], options: Partial<KdcNetworkOptions> = {}): KdcNetwork {
  const conf = { kdcs: new Map([['R', kdcs]]), looksUpKdcs: false };
  return new KdcNetwork({ conf, signal: new AbortController().signal, ...options });
}

test('a silent KDC is skipped, and the KDC that replies is asked first afterwards', async (t) => {
  const silent = await listen(t, () => {});
  const working = await listen(t, (socket) => socket.end(FRAMED));
  assert.deepEqual(await network([silent, working], { staggerMs: 5 }).ask('R', REQUEST), REPLY);
  let brokenCount = 0;
  const broken = await listen(t, (socket) => {
    brokenCount += 1;
    socket.end();
  });
  const kdcs = network([broken, working], { staggerMs: 60_000 });
  for (const _ of [1, 2]) assert.deepEqual(await kdcs.ask('R', REQUEST), REPLY);
  assert.equal(brokenCount, 1);
});

test('the error has the failure of each KDC', async (t) => {
  const long = await listen(t, (socket) => socket.end('HTTP/1.1 400'));
  const other = await listen(t, (socket) => socket.end(Buffer.from('0000000100', 'hex')));
  await assert.rejects(network([long, other]).ask('R', REQUEST), {
    code: 'KDC_UNREACHABLE',
    message: /more than 131072 bytes, .*: its reply is not that of a KDC/,
  });
  const silent = await listen(t, () => {});
  await assert.rejects(network([silent], { timeoutMs: 20 }).ask('R', REQUEST), /within 20 ms/);
  await assert.rejects(network([]).ask('R', REQUEST), /kdc = HOST to the block R/);
  await assert.rejects(network(['https://a/p']).ask('R', REQUEST), /proxies are not supported/);
});

test('a request ends with its signal', async (t) => {
  const closed = new AbortController();
  const silent = await listen(t, () => closed.abort());
  await assert.rejects(network([silent], { signal: closed.signal }).ask('R', REQUEST), /closed/);
});

test('a KDC without TCP is asked over UDP', { skip }, async (t) => {
  const port = await freePort();
  const socket = createSocket('udp4').bind(port, '127.0.0.2');
  t.after(() => socket.close());
  socket.on('message', (request, from) => {
    if (request.equals(REQUEST)) socket.send(REPLY, from.port, from.address);
  });
  await once(socket, 'listening');
  assert.deepEqual(await network([`127.0.0.2:${port}`]).ask('R', REQUEST), REPLY);
  await assert.rejects(network([`127.0.0.3:${port}`]).ask('R', REQUEST), /connection refused/);
});

test('SRV records name the KDCs of a realm that krb5.conf does not list', async (t) => {
  const port = Number((await listen(t, (socket) => socket.end(FRAMED))).split(':')[1]);
  const server = createSocket('udp4').bind(0, '127.0.0.1');
  server.on('message', (query, from) => {
    const head = Buffer.from(query.subarray(0, query.indexOf(0, 12) + 5));
    const isKnown = head
      .toString('latin1')
      .toLowerCase()
      .includes('\x09_kerberos\x04_tcp\x01r\x00');
    head.write(isKnown ? '81800001000100000000' : '81830001000000000000', 2, 'hex');
    const record = Buffer.from('c00c00210001000000000011000000000000', 'hex');
    record.writeUInt16BE(port, 16);
    const answer = isKnown ? [record, Buffer.from('\x09localhost\x00')] : [];
    server.send(Buffer.concat([head, ...answer]), from.port, from.address);
  });
  await once(server, 'listening');
  const usual = dns.getServers();
  dns.setServers([`127.0.0.1:${server.address().port}`]);
  t.after(() => {
    dns.setServers(usual);
    server.close();
  });
  const kdcs = network([], { conf: { kdcs: new Map(), looksUpKdcs: true } });
  assert.deepEqual(await kdcs.ask('R', REQUEST), REPLY);
  await assert.rejects(kdcs.ask('S', REQUEST), /no SRV record _kerberos._tcp.S/);
});
