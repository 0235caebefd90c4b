import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Address, addressText } from '../../../../../../../health/address.ts';
import type { EnsembleHints } from '../../../../../../../health/learned-ensemble.ts';
import type { ApiRequest } from '../../../../../../../server/ops/http/api/api-handler.ts';
import { EnsembleApi } from '../../../../../../../server/ops/http/api/ensemble/ensemble-api.ts';
import type {
  AdminRequests,
  MemberReply,
} from '../../../../../../../server/ops/http/api/ensemble/ensemble-port.ts';
import type {
  ApiEnsemble,
  ApiSeries,
  ApiSessions,
} from '../../../../../../../server/ops/http/api/ensemble-types.ts';
import { RecentTraffic } from '../../../../../../../server/ops/http/recent-traffic.ts';
import { ApiError } from '../../../../../../../subtree/api/api-error.ts';
import {
  addressesOf,
  linesOf,
  ModelNetwork,
} from '../../../../../cli/connect/members/model-network.ts';
import { MemoryTree } from '../../../../../subtree/memory-tree.ts';
import { request } from '../../http-request.ts';
import { simRouter } from '../../sim-router.ts';

type Send = (request: unknown, address: Address) => Promise<MemberReply>;
const adminWith = (send: Send, key = 'token'): AdminRequests => ({ key, get: send, perform: send });

/** A console on model servers. Its pauses end when nothing else is left to do. */
function consoleOf(network: ModelNetwork, hints: EnsembleHints = { named: addressesOf('zk1') }) {
  network.nowMs = 1_000_000_000;
  const state = { asked: [] as string[], hanging: '', admin: null as AdminRequests | null };
  const askWord = (address: Address, word: string): ReturnType<ModelNetwork['askWord']> => {
    state.asked.push(`${addressText(address)} ${word}`);
    return address.host === state.hanging ? new Promise(() => {}) : network.askWord(address, word);
  };
  const api = new EnsembleApi(
    {
      name: 'model',
      hints: () => hints,
      servers: {
        usesTls: false,
        askWord,
        askSession: (it) => network.askSession(it),
        askHttp: async () => null,
      },
      nowMs: () => network.nowMs,
      pause: () => new Promise((resolve) => setImmediate(resolve)),
    },
    () => ({
      admin: state.admin,
      adminRemedy: 'log in',
      allowsWord: () => false,
      openTree: () => new MemoryTree(),
      chroot: '',
      findings: async () => ({ findings: [], hidden: null }),
    }),
  );
  const get = async <T>(route: string): Promise<T> => {
    const [name, query] = route.split('?');
    const answer = await api.handlers[`GET ${name}`]!({
      query: new URLSearchParams(query),
    } as ApiRequest);
    assert(answer.kind === 'json');
    return answer.value as T;
  };
  return { state, get, api };
}

test('ten callers in one second cost the members as much as one', async () => {
  const network = new ModelNetwork();
  network.add('apache', linesOf(1, 2, 3));
  const { state, get } = consoleOf(network);
  await Promise.all(Array.from({ length: 10 }, () => get('ensemble')));
  await get('series');
  assert.equal(state.asked.filter((it) => it.endsWith('srvr')).length, 3);
});

test('the series of Apache ZooKeeper is sampled, without the words of the console', async () => {
  const network = new ModelNetwork();
  const ensemble = network.add('apache, srvr', linesOf(1, 2, 3));
  const { get } = consoleOf(network);
  for (let second = 0; second < 5; second++) {
    await get('ensemble');
    ensemble.server(2).receivedCount += 50;
    network.nowMs += 1000;
  }
  const { members } = await get<ApiSeries>(`series?since=${network.nowMs - 4000}`);
  assert.deepEqual(
    members.map((it) => it.requestsPerSecond),
    [
      [0, 0],
      [50, 50],
      [0, 0],
    ],
  );
});

test('the guard of a drain does not rely on earlier answers of the members', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2));
  const { state, get, api } = consoleOf(network);
  state.admin = adminWith(async () => ({ status: 200, text: '{"error":null}' }));
  const { members } = await get<ApiEnsemble>('ensemble');
  state.hanging = 'zk2';
  const drain = { query: new URLSearchParams(), body: { server: members[0]!.name } } as ApiRequest;
  await assert.rejects(async () => api.handlers['POST drain']!(drain), /no other member is known/);
});

test('a witness and an observer are shown as such, and a member that hangs is missing', async () => {
  const network = new ModelNetwork();
  const lines = [...linesOf(1, 2, 3), 'server.4=zk4:2888:3888:observer;2181'];
  network.add('okapi', lines).server(3).isWitness = true;
  const { state, get } = consoleOf(network);
  state.hanging = 'zk2';
  const { members, verdict } = await get<ApiEnsemble>('ensemble');
  assert.deepEqual(
    members.map(({ kind, state, restart }) => [kind, state, restart.isSafe]),
    [
      ['voter', 'serves', false],
      ['voter', 'missing', true],
      ['witness', 'serves', false],
      ['observer', 'serves', true],
    ],
  );
  assert.equal(verdict.summary, 'tolerates no more failures');
});

test('a server guesses no port', async () => {
  const network = new ModelNetwork();
  const { config } = network.add(
    'apache',
    [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`),
  );
  const { state, get } = consoleOf(network, {
    named: addressesOf('zk1'),
    config,
    isOfServer: true,
  });
  await get('ensemble');
  assert(state.asked.length > 0 && state.asked.every((it) => it.startsWith('zk1:2181')));
});

test('10,000 sessions are fetched once for all pages, and only for their proof', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1));
  const { state, get } = consoleOf(network);
  const facts = {
    address: '/10.0.0.1:1',
    users: [],
    timeoutMs: 1,
    connectedAtMs: 0,
    requestCount: 0,
    ephemeralCount: 0,
  };
  const sessions = Array.from({ length: 10_000 }, (_, at) => ({
    ...facts,
    session: `0x${at}`,
    watchCount: at,
  }));
  let count = 0;
  const send = async () => ({ status: 200, text: JSON.stringify({ sessions, count: ++count }) });
  state.admin = adminWith(send, 'a');
  const first = await get<ApiSessions>('sessions?sort=watches');
  assert.deepEqual(
    [first.sessions.length, first.matchCount, first.sessions[0]!.watchCount],
    [100, 10_000, 9999],
  );
  network.nowMs += 2000;
  assert.equal((await get<ApiSessions>('sessions?after=9990')).next, null);
  assert.equal(count, 1);
  for (const admin of [null, adminWith(async () => ({ status: 401, text: '' }), 'b')]) {
    state.admin = admin;
    assert.equal((await get<ApiSessions>('sessions')).matchCount, 0);
  }
});

test('while the data is loaded, the members are shown if that needs no login', async () => {
  const handler = () => ({ kind: 'json', value: {} }) as const;
  const routes = { 'GET ensemble': handler, 'GET blame': handler };
  const statusOf = async (route: string, lines: readonly string[]): Promise<number> => {
    const router = simRouter({ lines, routes, backend: { api: null, authorization: null } });
    return (await router.answer(request(`/api/v1/${route}`), 'client')).status;
  };
  assert.equal(await statusOf('ensemble', []), 200);
  assert.equal(await statusOf('blame', []), 503);
  const hidden = [
    'enforce.auth.enabled=true',
    'enforce.auth.schemes=digest',
    '4lw.commands.whitelist=srvr',
  ];
  assert.equal(await statusOf('ensemble', hidden), 503);
});

test('recent traffic spreads a late sample, skips a reset, and forgets after 15 minutes', () => {
  const traffic = new RecentTraffic();
  const sample = (second: number, count: number): void =>
    traffic.sample(second * 1000, {
      requestCount: count,
      latencyCount: count,
      latencySumMs: 2 * count,
      connections: 7,
    });
  sample(10, 0);
  sample(12, 100);
  sample(13, 5);
  sample(14, 5);
  assert.deepEqual(
    [10, 11, 12, 13, 14].map((second) => traffic.at(second)),
    [null, [11, 50, 2, 7], [12, 50, 2, 7], null, [14, 0, null, 7]],
  );
  sample(911, 5);
  assert.deepEqual([traffic.at(11), traffic.at(12)?.[1]], [null, 50]);
});

/** Posts an action, and resolves with its message, or with the code and message of its failure. */
async function act(api: EnsembleApi, name: string, body: object): Promise<string> {
  try {
    const answer = await api.handlers[`POST ${name}`]!({
      query: new URLSearchParams(),
      body,
    } as ApiRequest);
    assert(answer.kind === 'json');
    return (answer.value as { message: string }).message;
  } catch (error) {
    assert(error instanceof ApiError, error as Error);
    return `${error.problem.code} ${error.message}`;
  }
}

test('an action is sent only with a proof, and only to a server of Okapi that serves', async () => {
  const network = new ModelNetwork();
  network.add('apache', linesOf(1, 2, 3)).server(3).state = 'down';
  const { state, api } = consoleOf(network);
  const undrain = (server: string) => act(api, 'undrain', { server });
  assert.match(await undrain('zk1:2181'), /^NOT_ADMINISTRATOR .*; log in$/);
  state.admin = adminWith(() => assert.fail('the action was sent'));
  assert.match(await undrain('zk1:2181'), /^NOT_SUPPORTED zk1:2181 is not an Okapi server/);
  assert.match(await undrain('zk3:2181'), /^REFUSED zk3:2181 does not serve: /);
});

test('an action whose reply is lost, or is not confirmed, has an unknown outcome', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3));
  const { state, api } = consoleOf(network);
  const cases: readonly [MemberReply, RegExp][] = [
    [{ problem: 'no reply' }, /^OUTCOME_UNKNOWN no reply; check the state/],
    [{ status: 504, text: '{"error":"not confirmed"}' }, /^OUTCOME_UNKNOWN not confirmed$/],
    [{ problem: 'no connection', isUnsent: true }, /^REFUSED no connection$/],
  ];
  for (const [reply, outcome] of cases) {
    state.admin = adminWith(async () => reply);
    assert.match(await act(api, 'handover', {}), outcome);
  }
});

test('a local session, which the leader does not know, is ended by its member', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1, 2, 3));
  const { state, api } = consoleOf(network);
  const send: Send = async (_request, { host }) => ({
    status: host === 'zk3' ? 200 : 404,
    text: '{"error":null}',
  });
  state.admin = adminWith(send);
  assert.match(await act(api, 'end-session', { session: '0x300000000000001' }), /has ended\.$/);
  assert.match(await act(api, 'end-session', { session: '0x200000000000001' }), /^NO_SESSION/);
});

test('a list of sessions says why a member has given none, and asks it again', async () => {
  const network = new ModelNetwork();
  network.add('okapi', linesOf(1));
  const { state, get } = consoleOf(network);
  const cases: readonly [MemberReply, RegExp][] = [
    [{ problem: 'zk1 is silent' }, /^zk1 is silent/],
    [{ status: 400, text: '' }, /^upgrade Okapi on zk1:2181/],
    [{ status: 503, text: '' }, /^zk1:2181 answers 503/],
    [{ status: 200, text: '{}' }, /^upgrade Okapi on zk1:2181/],
  ];
  const replies = cases.map(([reply]) => reply);
  state.admin = adminWith(async () => replies.shift()!);
  for (const [, remedy] of cases) {
    network.nowMs += 1000;
    assert.match((await get<ApiSessions>('sessions')).hidden?.remedy ?? '', remedy);
  }
});
