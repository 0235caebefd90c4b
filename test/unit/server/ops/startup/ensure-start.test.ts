import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { type Config, parseConfig, withMyid } from '../../../../../config/config.ts';
import { ensureStart } from '../../../../../server/ops/startup/ensure-start.ts';
import type { StartMachine } from '../../../../../server/ops/startup/start-machine.ts';
import { StartError } from '../../../../../server/start-error.ts';
import { FileDisk } from '../../../../../storage/io/file-disk.ts';
import { makeTempDir } from '../../../../support/temp-dir.ts';
import { KnownNetwork } from './known-network.ts';

const dir = await makeTempDir('ensure-start');
after(() => dir.remove());
await mkdir(path.join(dir.path, 'version-2'));

const MEMBER = `dataDir=${dir.path}
clientPort=2181
initLimit=10
syncLimit=5
server.1=127.0.0.1:2888:3888
server.2=127.0.0.2:2888:3888
`;

function configOf(lines: string): Config {
  const options = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };
  return withMyid(parseConfig(MEMBER + lines, options).config, '1');
}

type Outcome = {
  readonly error: unknown;
  readonly delays: readonly number[];
  readonly log: string[];
};

/** Starts on a machine that changes with each attempt; the last one remains. */
async function start(config: Config, machines: readonly StartMachine[]): Promise<Outcome> {
  const delays: number[] = [];
  const log: string[] = [];
  const note = (_fields: object, message: string): void => {
    log.push(message);
  };
  const ports = {
    disk: new FileDisk(),
    get machine(): StartMachine {
      return machines[Math.min(delays.length, machines.length - 1)]!;
    },
    log: { debug: note, info: note, warn: note, error: note },
    clock: {
      setTimer: (delayMs: number, fire: () => void) => {
        delays.push(delayMs);
        setImmediate(fire);
        return { cancel: () => {} };
      },
    },
  };
  const error = await ensureStart(config, ports).catch((thrown: unknown) => thrown);
  return { error, delays, log };
}

const free = new KnownNetwork();
const busy = new KnownNetwork({ ports: { 3888: 'in use' } });

test('ensureStart waits when the election port is still in use', async () => {
  const { error, delays, log } = await start(configOf(''), [busy, busy, free]);
  assert.equal(error, undefined);
  assert.deepEqual(delays, [1000, 1000]);
  assert.deepEqual(log.slice(0, 2), Array(2).fill('cannot start yet, retrying'));
});

test('ensureStart fails when electionPortBindRetry is reached', async () => {
  const { error, delays } = await start(configOf('electionPortBindRetry=2'), [busy]);
  assert.ok(error instanceof StartError);
  assert.match(error.message, /^port 3888 at 127\.0\.0\.1 for elections \(server\.1\) is in use/);
  assert.equal(delays.length, 2);
});

test('ensureStart retries without a limit when electionPortBindRetry is 0', async () => {
  const machines = [...Array<StartMachine>(50).fill(busy), free];
  const { error, delays } = await start(configOf('electionPortBindRetry=0'), machines);
  assert.equal(error, undefined);
  assert.equal(delays.length, 50);
});

test('ensureStart waits for half a minute when the own name cannot be resolved', async () => {
  const named = parseConfig(MEMBER.replace('127.0.0.1', 'zk1'), {
    file: 'zoo.cfg',
    systemProperties: new Map(),
  }).config;
  const { error, delays } = await start(withMyid(named, '1'), [free]);
  assert.ok(error instanceof StartError);
  assert.match(error.message, /its name zk1 cannot be resolved here/);
  assert.equal(delays.length, 30);
});

test('ensureStart does not wait when one of the reasons is permanent', async () => {
  const both = new KnownNetwork({ ports: { 3888: 'in use', 2181: 'in use' } });
  const { error, delays } = await start(configOf(''), [both]);
  assert.ok(error instanceof StartError);
  assert.equal(error.message.split('\n').length, 2);
  assert.deepEqual(delays, []);
});
