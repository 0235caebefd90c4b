import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { OpCode } from '../../../protocol/op-code.ts';
import { WireSession } from '../../support/wire-client.ts';
import { RequestEncoder } from '../at-size/tree.ts';

export type Burst = {
  /** The server of each client. */
  readonly ports: readonly number[];
  /** Of all clients together. */
  readonly writeCount: number;
  readonly dataBytes: number;
  /** The znode that is written. */
  readonly path: string;
};

/** Sends all writes at once, as a bulk load does. Resolves with the number that have failed. */
export async function sendBurst({ ports, writeCount, dataBytes, path }: Burst): Promise<number> {
  const frame = new RequestEncoder().setData(1, path, randomBytes(dataBytes));
  const clients = await Promise.all(ports.map(openSession));
  const send = async (client: WireSession, index: number) => {
    const length = Math.ceil((writeCount - index) / clients.length);
    const own = await Promise.allSettled(Array.from({ length }, () => client.request(frame)));
    await closeSession(client);
    return own;
  };
  const results = (await Promise.all(clients.map(send))).flat();
  return results.filter((result) => result.status === 'rejected' || result.value !== 0).length;
}

/** Creates an empty znode, unless it exists. */
export async function createZnode(port: number, path: string): Promise<void> {
  const client = await openSession(port);
  const step = { type: OpCode.create, path, data: Buffer.alloc(0) };
  assert.equal(await client.request(new RequestEncoder().multi(1, [step])), 0);
  await closeSession(client);
}

/** Connects from an address of its own, so that other clients do not count for `maxClientCnxns`. */
export function openSession(port: number): Promise<WireSession> {
  return WireSession.open({ port, from: '127.0.9.1' });
}

/** Ends a session, so that it does not expire. Does nothing if its connection is lost. */
export async function closeSession(client: WireSession): Promise<void> {
  await Promise.allSettled([client.request(new RequestEncoder().frame(2, OpCode.closeSession))]);
  client.disconnect();
}
