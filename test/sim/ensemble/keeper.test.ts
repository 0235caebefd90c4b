/** Ensembles whose clients send the requests of ClickHouse Keeper. */

import { equal } from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { API_VERSION_PATH, FLAGS_PATH } from '../../support/keeper-requests.ts';
import { mustReach, runSeeds } from '../runner.ts';
import { EnsembleRun } from './ensemble-run.ts';
import { largeMultiOf } from './keeper-workload.ts';
import { KEEPER } from './profile.ts';
import { Scenario } from './scenario.ts';

const SEEDS = 8;

/** Minimum number of occurrences in these seeds. */
const LEAST = {
  "Keeper's writes": 300,
  "Keeper's reads": 200,
  'flags announced': 100,
  'flags withheld': 10,
  'long txns': 3,
  'key changed': 20,
  'refused for the server': 3,
  'refused for the leader': 1,
};

test(`no client gets a wrong answer, whichever servers have the key (${SEEDS} seeds)`, async () => {
  const total = await runSeeds(SEEDS, (seed) => new EnsembleRun({ seed, profile: KEEPER }).run());
  mustReach(total, LEAST);
});

test('after a rollover, the flags may be announced before an observer without the key is back', async () => {
  await new EnsembleRun({ seed: 184_804_296, profile: KEEPER }).run();
});

test('a multiRead sets no watch on a server without the key', async () => {
  await new EnsembleRun({ seed: 184_804_305, profile: KEEPER }).run();
});

test('a client must connect again when a server without the key leads, and when it has the key', async () => {
  const scenario = await Scenario.start({ settings: { 'clickhouse.enabled': true } });
  const { leader, checkers } = scenario;
  checkers.flags.start(scenario.ensemble.members, scenario.ensemble.initialMembers);
  const [home, older] = [scenario.followers[0]!, scenario.followers[1]!];
  const client = await scenario.client([home]);
  const codeOf = async (path: string): Promise<number> =>
    (await scenario.ask(client, { kind: 'flags', path })).err;
  const untilReconnected = (): Promise<void> =>
    scenario.until('a new connection', () => checkers.flags.toldTo(client) === null);
  const restartOlder = async (changes: typeof older.configChanges): Promise<void> => {
    older.stop('kill');
    older.configChanges = changes;
    older.start();
    await scenario.until('all serve', () => scenario.ensemble.members.every(scenario.serves));
  };
  const handOver = async (from: typeof older, to: typeof older): Promise<void> => {
    void from.peer!.member!.handOvers.request(to.sid);
    await scenario.until(
      'a new leader',
      () => scenario.leads(to) && scenario.followers.length === 2,
    );
  };
  const request = { kind: 'createIfNotExists', path: '/a', data: '' } as const;
  const write = async (): Promise<number> =>
    (await scenario.ask(client, { kind: 'keeper', request })).err;

  equal(await codeOf(FLAGS_PATH), ErrorCode.OK);
  await restartOlder({ keeper: null });
  equal(await write(), ErrorCode.OK);
  const long = largeMultiOf('/a', checkers.flags.maxBufferBytes);
  equal((await scenario.ask(client, long)).err, ErrorCode.BADARGUMENTS);
  equal(checkers.flags.toldTo(client), 'announced');

  await handOver(leader, older);
  await untilReconnected();
  equal(await codeOf(FLAGS_PATH), ErrorCode.NONODE);
  equal(await codeOf(API_VERSION_PATH), ErrorCode.NONODE);
  equal(await write(), ErrorCode.UNIMPLEMENTED);

  await handOver(older, leader);
  equal(checkers.flags.toldTo(client), 'withheld');
  await restartOlder({});
  await untilReconnected();
  equal(await codeOf(FLAGS_PATH), ErrorCode.OK);
  equal((await scenario.ask(client, long)).err, ErrorCode.OK);
});
