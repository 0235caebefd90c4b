import { deepEqual } from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';
import { type PeerInstance, PeerSocket } from '../../../../../vip/lease/io/peer-sockets.ts';
import { skipWithoutAddresses } from '../../../../support/loopback.ts';
import { limitOfWine } from '../../../../support/platform.ts';

/** Two machines on one loopback interface. */
const [A, B] = ['127.0.0.1', '127.0.0.2'] as const;

async function freeDatagramPort(): Promise<number> {
  const socket = createSocket('udp4').bind(0, A);
  await once(socket, 'listening');
  const { port } = socket.address();
  socket.close();
  return port;
}

test('machines exchange questions and grants by datagrams', {
  skip:
    limitOfWine('two addresses cannot have the same UDP port') || (await skipWithoutAddresses(B)),
}, async (t) => {
  const port = await freeDatagramPort();
  const [a, b] = [await PeerSocket.open(A, port), await PeerSocket.open(B, port)];
  t.after(() => {
    a.close();
    b.close();
  });
  const events = new EventTarget();
  const heard: unknown[] = [];
  const common: Omit<PeerInstance, 'peers'> = {
    instance: '51',
    password: 'secret',
    onAsked: (peer, request) => {
      heard.push(['asked', peer, request]);
      ofB.grant(peer, request.round);
    },
    onGranted: (peer, round) => {
      heard.push(['granted', peer, round]);
      events.dispatchEvent(new Event('granted'));
    },
  };
  const ofA = a.add({ ...common, peers: [B] });
  const ofB = b.add({ ...common, peers: [A] });
  const granted = once(events, 'granted');
  ofA.ask({ round: 7, leaseMs: 3000 });
  await granted;
  deepEqual(heard, [
    ['asked', A, { round: 7, leaseMs: 3000 }],
    ['granted', B, 7],
  ]);
});
