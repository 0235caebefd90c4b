import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OkapiClient } from '../../../../client/okapi-client.ts';
import {
  Election,
  fenceOf,
  Lock,
  MultiLock,
  ReadWriteLock,
  Semaphore,
} from '../../../../client/recipes/index.ts';
import { ScriptedWorld } from '../scripted-ports.ts';

const client = new OkapiClient({ servers: 'a:1' }, new ScriptedWorld().ports);
const other = new OkapiClient({ servers: 'a:1' }, new ScriptedWorld().ports);
const pool = new Semaphore(client, '/a', 2);
const wrong = (value: unknown): never => value as never;

test('a wrong argument of a lock is a TypeError that names it', async () => {
  const calls: readonly (readonly [() => unknown, RegExp])[] = [
    [() => new Lock(wrong(Promise.resolve(client)), '/a'), /^Lock: client must be/],
    [() => new Lock(client, 'a'), /^Lock: path must be/],
    [() => new Lock(client, '/a/'), /^Lock: path must be/],
    [() => new Lock(client, '/a', { lockDelayMs: -1 }), /options.lockDelayMs must be/],
    [() => new Lock(client, '/a', wrong({ lockDelay: 1 })), /use lockDelayMs/],
    [() => new ReadWriteLock(client, '/a', wrong({ data: 1 })), /options.data must be/],
    [() => new Election(client, '/a', wrong({ compatibleWith: 'curator' })), /one of LeaderLatch/],
    [() => new Semaphore(client, '/a', 0), /permits must be/],
    [() => new Lock(client, '/a').acquire(wrong({ timeoutMs: 1 })), /AbortSignal.timeout/],
    [() => new Lock(client, '/a').acquire(wrong(AbortSignal.abort())), /not a signal/],
    [() => new Lock(client, '/a').run(wrong({})), /^run: work must be/],
    [() => new Election(client, '/a').lead(wrong({})), /^lead: work must be/],
    [() => new MultiLock(client, []), /one or more/],
    [() => new MultiLock(client, ['/a', 'b']), /locks\[1\] must be a path such/],
    [() => new MultiLock(client, [wrong(new ReadWriteLock(client, '/a'))]), /`read` or `write`/],
    [() => new MultiLock(other, [pool]), /must have the client/],
    [() => new MultiLock(client, [pool, pool]), /give the semaphore once/],
    [() => Reflect.construct(MultiLock, [client, ['/a'], {}]), /no options/],
    [() => fenceOf('/a'), /sequencer must be/],
  ];
  for (const [call, message] of calls) {
    await assert.rejects(async () => await call(), { name: 'TypeError', message });
  }
});
