/**
 * `write-records.js SERVICE FIRST [SERVER_ID]` creates numbered znodes, one after the other, until
 * its session ends. It prints `ack NUMBER EPOCH_MS` for each acknowledged one, and uses no number
 * twice. With SERVER_ID, the session begins on that server.
 */
import { lookup } from 'node:dns/promises';
import { setTimeout } from 'node:timers/promises';
import type { OkapiClient } from '../../../../client/index.ts';
import { openSession, RECORDS } from './session.ts';

const INTERVAL_MS = 20;
const LOOKUP_MS = 1000;

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const service = process.argv[2]!;
// Many applications name the members in their connect string. That keeps the addresses in the cache
// of DNS, where the members find them after a pod has got a new one.
const members = [0, 1, 2].map((at) => `${service}-${at}.${service}-members`);
setInterval(() => Promise.allSettled(members.map((host) => lookup(host))), LOOKUP_MS).unref();

async function openAt(serverId: string | undefined): Promise<OkapiClient> {
  for (;;) {
    const client = await openSession(service);
    // The first byte of a session id names the server that the Service has chosen.
    if (serverId === undefined || client.session!.id.hi >>> 24 === Number(serverId)) return client;
    await client.close();
  }
}

const client = await openAt(process.argv[4]);
client.onState((state, reason) => print(`${state} ${reason ?? ''}`));
client.onConnectFailure(print);
if ((await client.exists(RECORDS)) === null) await client.create(RECORDS);
for (let record = Number(process.argv[3]); !client.hasEnded; record++) {
  await client.create(`${RECORDS}/${record}`).then(
    () => print(`ack ${record} ${Date.now()}`),
    (error) => print(`${error}`),
  );
  await setTimeout(INTERVAL_MS);
}
