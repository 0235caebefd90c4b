/**
 * `write-records.js SERVICE FIRST` creates numbered znodes, one after the other, until its session
 * ends. It prints `ack NUMBER EPOCH_MS` for each acknowledged one, and uses no number twice.
 */
import { lookup } from 'node:dns/promises';
import { setTimeout } from 'node:timers/promises';
import { openSession, RECORDS } from './session.ts';

const INTERVAL_MS = 20;
const LOOKUP_MS = 1000;

const print = (line: string): void => void process.stdout.write(`${line}\n`);
const service = process.argv[2]!;
// Many applications name the members in their connect string. That keeps the addresses in the cache
// of DNS, where the members find them after a pod has got a new one.
const members = [0, 1, 2].map((at) => `${service}-${at}.${service}-members`);
setInterval(() => Promise.allSettled(members.map((host) => lookup(host))), LOOKUP_MS).unref();

const client = await openSession(service);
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
