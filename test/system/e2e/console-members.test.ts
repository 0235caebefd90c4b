/** The routes about members and clients, on real servers. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { connect, digestId, type OkapiClient } from '../../../client/index.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { Permission } from '../../../protocol/permission.ts';
import type {
  ApiAdvice,
  ApiBlame,
  ApiEnsemble,
  ApiEnsembleEvent,
  ApiSeries,
  ApiSessionDetail,
  ApiSessions,
  ApiTop,
} from '../../../server/ops/http/api/ensemble-types.ts';
import type { ApiLogin, ApiProblem } from '../../../subtree/api/api-types.ts';
import { makeCertificates, skipWithoutCertificates } from '../../support/certificates.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const TOKEN = 'Bearer token-of-the-operator';
const SUPER = `Basic ${btoa('super:secret')}`;
const DEFAULT_WORDS = 'ruok,srvr,mntr,conf,isro,wchs,dirs,cons,stat';
const THREE = { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } } as const;

type Call = {
  readonly as?: string;
  readonly ticket?: string;
  readonly body?: object;
  readonly ca?: Buffer;
};

async function call<T = ApiProblem>(
  address: string,
  route: string,
  { as, ticket, body, ca }: Call = {},
): Promise<T> {
  const headers = {
    'content-type': 'application/json',
    'okapi-request': '1',
    ...(as === undefined ? {} : { authorization: as }),
    ...(ticket === undefined ? {} : { 'okapi-ticket': ticket }),
  };
  const options = { method: body === undefined ? 'GET' : 'POST', headers, agent: false };
  const url = `${address}/api/v1/${route}`;
  return new Promise((resolve, reject) => {
    const sent =
      ca === undefined
        ? httpRequest(`http://${url}`, options)
        : httpsRequest(`https://${url}`, { ...options, ca });
    sent.on('response', (message) => resolve(json(message) as Promise<T>)).on('error', reject);
    sent.end(body && JSON.stringify(body));
  });
}

/** Repeats a request until its reply is as expected, since replies are shared for a second. */
async function when<T>(ask: () => Promise<T>, isSo: (reply: T) => unknown): Promise<T> {
  let reply!: T;
  const check = async (): Promise<boolean> => {
    reply = await ask();
    return Boolean(isSo(reply));
  };
  await until(check, () => JSON.stringify(reply));
  return reply;
}

async function commonConfig(): Promise<Record<string, string>> {
  const tokenFile = path.join(makeFolder('members'), 'token');
  await writeFile(tokenFile, TOKEN.slice('Bearer '.length), { mode: 0o600 });
  return {
    'http.tokenFile': tokenFile,
    'DigestAuthenticationProvider.superDigest': digestId('super', 'secret'),
    '4lw.commands.whitelist': DEFAULT_WORDS,
    'audit.enable': 'true',
  };
}

function sessionOf(client: OkapiClient): string {
  return `0x${int64ToHex(client.session!.id)}`;
}

describe('three members without client ports in their server lines', () => {
  let ensemble: Ensemble;
  /** The member whose console is used: a follower. */
  let own: string;
  const clients: OkapiClient[] = [];
  let ids: string[];
  const get = <T>(route: string, as?: string): Promise<T> =>
    call<T>(own, route, as === undefined ? {} : { as });
  /** Asks with the ticket of the client on that member. */
  const asClient = async <T>(route: string): Promise<T> => {
    const client = clients.find(({ endpoint }) => own.endsWith(`:${endpoint?.port}`))!;
    return call<T>(own, route, { ticket: (await client.httpTicket())! });
  };
  const post = (route: string, body: object, as: string = TOKEN): Promise<ApiProblem> =>
    call(own, route, { as, body });
  const ensembleWhen = (isSo: (it: ApiEnsemble) => unknown): Promise<ApiEnsemble> =>
    when(() => get<ApiEnsemble>('ensemble'), isSo);
  const untilAudited = (line: RegExp): Promise<unknown> =>
    ensemble.running.find(({ address }) => address === own)!.untilLogged(line);

  before(async () => {
    ensemble = await Ensemble.make(THREE, { config: await commonConfig() });
    await ensemble.startAll();
    const leader = await ensemble.leader();
    own = ensemble.running.find((it) => it !== leader)!.address;
    const names = ['_c_9-lock-', 'b7__lock__', '_c_1-lock-'];
    for (const [at, user] of ['ann', 'bob', 'cid'].entries()) {
      const client = await connect({ servers: ensemble.member(at + 1).address });
      clients.push(client);
      await client.addAuth('digest', `${user}:secret`);
      if (at === 0) await client.create('/lock');
      await client.create(`/lock/${names[at]}`, null, { mode: CreateMode.EPHEMERAL_SEQUENTIAL });
    }
    ids = clients.map(sessionOf);
    await clients[1]!.setData('/lock', 'x');
    await clients[2]!.getChildren('/lock', { watch: () => {} });
    const acl = [
      { perms: Permission.ALL, id: { scheme: 'digest', id: digestId('ann', 'secret') } },
    ];
    await clients[0]!.create('/private', null, { acl });
  });
  after(async () => {
    await Promise.allSettled(clients.map((client) => client.close()));
    await ensemble.remove();
  });

  it('everybody sees the verdict and each member', async () => {
    const { verdict, members, hasProof, leaderId } = await ensembleWhen((it) =>
      it.members.every(({ disk }) => disk?.freeBytes),
    );
    assert.deepEqual(
      [verdict.state, verdict.summary, hasProof],
      ['healthy', 'tolerates 1 more failure', false],
    );
    assert.equal(leaderId, (await ensemble.leader()).sid);
    assert.deepEqual(
      members.map((it) => [it.name, it.isSelf, it.kind, it.restart.isSafe, it.isOkapi]),
      ensemble.running.map(({ address }) => [address, address === own, 'voter', true, true]),
    );
    await ensembleWhen((it) => it.members.every(({ clientCount }) => clientCount === 1));
  });

  it('the series has the traffic of all members, and asking for it counts nowhere', async () => {
    const series = await when(
      async () => {
        await Promise.all(clients.map((client) => client.exists('/lock')));
        return get<ApiSeries>('series');
      },
      (it) => it.members.every(({ requestsPerSecond }) => requestsPerSecond.some((rate) => rate)),
    );
    assert.equal(series.members[2]!.connections.length, series.wallMs.length);
    const { ports } = ensemble.running.find(({ address }) => address !== own)!;
    // `stat` has the packets of the server, and those of each connection, such as pings.
    const others = async (): Promise<number> => {
      const stat = await fourLetterWord(ports.client, 'stat');
      const ofClients = [...stat.matchAll(/recved=(\d+)/g)].reduce(
        (sum, it) => sum + Number(it[1]),
        0,
      );
      return Number(/^Received: (\d+)/m.exec(stat)![1]) - ofClients;
    };
    const first = await others();
    const { wallMs } = await get<ApiEnsemble>('ensemble');
    await ensembleWhen((it) => it.wallMs > wallMs);
    assert.equal((await others()) - first, 1);
  });

  it('the stream of events has the ensemble on request', async () => {
    const { body } = await fetch(`http://${own}/api/v1/events?ensemble=true`, {
      headers: { authorization: TOKEN },
    });
    let text = '';
    for await (const chunk of body!) {
      text += Buffer.from(chunk).toString();
      if (/"kind":"ensemble".*\n/.test(text)) break;
    }
    const line = text.split('\n').find((it) => it.includes('"kind":"ensemble"'))!;
    const event: ApiEnsembleEvent = JSON.parse(line);
    assert.deepEqual([event.ensemble.members.length, event.series.members.length], [3, 3]);
  });

  it('sessions have users with a proof, and right after that not without', async () => {
    for (const as of [TOKEN, SUPER]) {
      const { sessions, hidden } = await get<ApiSessions>('sessions?sort=session', as);
      assert.deepEqual(
        sessions.map((it) => [it.session, it.serverId, it.users, it.ephemeralCount]),
        ['ann', 'bob', 'cid'].map((user, at) => [ids[at], at + 1, [`digest:${user}`], 1]),
      );
      assert.equal(hidden, null);
    }
    for (const as of [undefined, 'digest ann:secret']) {
      assert.equal((await get<ApiProblem>('sessions', as)).code, 'LOGIN_REQUIRED');
    }
    const { sessions, hidden } = await asClient<ApiSessions>('sessions');
    assert.deepEqual(
      sessions.map(({ users }) => users),
      [null, null, null],
    );
    assert.match(hidden!.remedy, /^use the admin token/);
    assert.equal((await asClient<ApiSessions>('sessions?filter=bob')).matchCount, 0);
    const page = await get<ApiSessions>('sessions?sort=session&after=1&limit=1', TOKEN);
    assert.deepEqual([page.sessions[0]!.session, page.next], [ids[1], '2']);
    assert.equal((await get<ApiSessions>('sessions?filter=BOB', TOKEN)).matchCount, 1);
  });

  it('the busiest paths need a proof, and the console is not among the clients', async () => {
    const top = await get<ApiTop>('top', TOKEN);
    assert(top.paths!.some((it) => it.path === '/lock'));
    assert(top.clients!.every(({ session }) => ids.includes(session)));
    assert.equal((await asClient<ApiTop>('top')).paths, null);
  });

  it('the queue of a lock needs READ, and its clients need a proof', async () => {
    const full = await get<ApiBlame>('blame?path=/lock', TOKEN);
    assert.deepEqual(
      full.owners.map(({ state, client }) => [state, client!.users, client!.serverId]),
      [
        ['holds', ['digest:ann'], 1],
        ['waits', ['digest:bob'], 2],
        ['waits', ['digest:cid'], 3],
      ],
    );
    assert.deepEqual([full.lastWrite!.client!.session, full.watchers![0]!.session], ids.slice(1));
    const open = await asClient<ApiBlame>('blame?path=/lock');
    assert.deepEqual(
      open.owners.map(({ client }) => [client!.session, client!.address]),
      ids.map((id) => [id, null]),
    );
    assert.deepEqual([open.lastWrite!.client, open.watchers], [null, null]);
    assert.equal((await get<ApiProblem>('blame?path=/private', 'digest made:up')).code, 'NO_AUTH');
    assert.equal((await get<ApiBlame>('blame?path=/private', 'digest ann:secret')).exists, true);
  });

  it('invalid requests are refused, and an address in them is not asked', async () => {
    for (const route of [
      'sessions?limit=0',
      'sessions?sort=x',
      'session?id=1',
      'blame',
      'series?x',
    ]) {
      assert.equal((await asClient<ApiProblem>(route)).code, 'BAD_REQUEST', route);
    }
    const unused = `127.0.0.1:${await freePort()}`;
    for (const body of [{ server: unused }, { server: own, seconds: -1 }, {}, []]) {
      assert.equal((await post('drain', body)).code, 'BAD_REQUEST');
    }
    for (const route of ['drain', 'undrain', 'handover', 'end-session']) {
      assert.equal((await post(route, {}, 'digest ann:secret')).code, 'NOT_ADMINISTRATOR');
    }
  });

  it('a session ends through the leader, after a list of what it would lose', async () => {
    const detail = await get<ApiSessionDetail>(`session?id=${ids[2]}`, TOKEN);
    assert.deepEqual(
      [detail.ephemerals, detail.watches],
      [['/lock/_c_1-lock-0000000002'], ['/lock']],
    );
    assert.equal((await asClient<ApiSessionDetail>(`session?id=${ids[2]}`)).ephemerals, null);
    assert.match((await post('end-session', { session: ids[2] })).message, /has ended/);
    await clients[0]!.sync('/lock');
    assert.equal((await clients[0]!.getChildren('/lock')).length, 2);
    await until(
      () => clients[2]!.state === 'expired',
      () => clients[2]!.state,
    );
    const line = new RegExp(`session=${ids[2]}.+user=token.+operation=endSession.+result=success`);
    await untilAudited(line);
    await (await ensemble.leader()).untilLogged(line);
    assert.equal((await post('end-session', { session: ids[2] })).code, 'NO_SESSION');
    await when(
      () => get<ApiProblem>(`session?id=${ids[2]}`, TOKEN),
      (it) => it.code === 'NO_SESSION',
    );
    await Promise.all(clients.map((client) => client.close()));
  });

  it('each member can be drained, but the last one only by force', async () => {
    const names = ensemble.running.map(({ address }) => address);
    for (const server of names.slice(1))
      assert.match((await post('drain', { server })).message, /is drained/);
    assert.equal((await post('drain', { server: names[0] })).code, 'LAST_MEMBER');
    await post('drain', { server: names[0], force: true }, SUPER);
    await ensembleWhen((it) => it.members.every(({ isDrained }) => isDrained));
    for (const server of names) await post('undrain', { server });
    await ensembleWhen((it) => it.members.every(({ isDrained }) => !isDrained));
    await untilAudited(/user=super.+ip=127.+operation=drain.+result=success/);
    await untilAudited(/user=token.+operation=undrain.+result=success/);
  });

  it('a follower has the leader hand over', async () => {
    const { leaderId, members } = await get<ApiEnsemble>('ensemble');
    const to = members.find(({ id, isSelf }) => id !== leaderId && !isSelf)!.id;
    assert.equal((await post('handover', { to: 9 })).code, 'REFUSED');
    assert.match((await post('handover', { to })).message, new RegExp(`^Server ${to} leads`));
    await ensembleWhen((it) => it.leaderId === to && it.verdict.state === 'healthy');
    await untilAudited(/user=token.+operation=handover.+result=failure/);
    await untilAudited(/user=token.+operation=handover.+result=success/);
  });

  it('a member that hangs is missing, and then the quorum is lost', async () => {
    const leader = await ensemble.leader();
    const other = ensemble.running.find((it) => it !== leader && it.address !== own)!;
    await other.server.kill('SIGSTOP');
    const { members } = await ensembleWhen(
      (it) => it.verdict.summary === 'tolerates no more failures',
    );
    assert.match(members[other.sid - 1]!.problem!, /^no reply within/);
    assert.deepEqual(
      members.filter((it) => it.restart.isSafe).map(({ id }) => id),
      [other.sid],
    );
    await Promise.all([other.end('SIGKILL'), leader.end('SIGKILL')]);
    // The console can miss the leader before its own member does.
    await ensembleWhen(
      (it) =>
        it.verdict.summary === 'no quorum' &&
        it.members.find(({ isSelf }) => isSelf)!.problem === 'runs, but has no leader yet',
    );
    assert.equal((await get<ApiAdvice>('advice')).findings[0]!.severity, 'error');
    assert.equal((await get<ApiSessions>('sessions', TOKEN)).absent.length, 3);
    assert.equal((await post('handover', {})).code, 'UNAVAILABLE');
  });
});

it('a standalone server shows nothing beyond its whitelist without a proof', async (t) => {
  const config = {
    ...(await commonConfig()),
    '4lw.commands.whitelist': 'srvr',
    tickTme: '1',
    localSessionsEnabled: 'true',
  };
  const server = await startOkapi({ config });
  const address = `127.0.0.1:${server.port}`;
  const client = await connect({ servers: address });
  t.after(() => client.close().finally(() => server.stop()));
  // A member that is slow to answer the first question counts as missing.
  const { verdict, members } = await when(
    () => call<ApiEnsemble>(address, 'ensemble'),
    (it) => it.members[0]!.problem === null,
  );
  assert.deepEqual(
    [verdict.summary, members[0]!.disk, members[0]!.restart.isSafe],
    ['standalone', null, false],
  );
  const ticket = (await client.httpTicket())!;
  const sessions = await call<ApiSessions>(address, 'sessions', { ticket });
  assert.deepEqual([sessions.sessions, sessions.members[0]!.clientCount], [[], 1]);
  assert.equal((await call<ApiTop>(address, 'top', { ticket })).clients, null);
  const advice = await call<ApiAdvice>(address, 'advice');
  assert.deepEqual([advice.findings, advice.hidden === null], [[], false]);
  assert.match(JSON.stringify(await call(address, 'advice', { as: TOKEN })), /tickTme/);
  assert.equal((await call(address, 'handover', { as: TOKEN, body: {} })).code, 'REFUSED');
  await call(address, 'end-session', { as: TOKEN, body: { session: sessionOf(client) } });
  await until(
    () => client.state === 'expired',
    () => client.state,
  );
});

it('a follower waits for the end of a session whose lease outlasts the limit of commands', async (t) => {
  const config = { ...(await commonConfig()), maxSessionTimeout: '23000' };
  const ensemble = await Ensemble.make(THREE, { config });
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const leader = await ensemble.leader();
  const [own, frozen] = ensemble.running.filter((it) => it !== leader);
  const client = await connect({ servers: frozen!.address, sessionTimeoutMs: 23_000 });
  const body = { session: sessionOf(client) };
  await frozen!.server.kill('SIGSTOP');
  const reply = await call(own!.address, 'end-session', { as: TOKEN, body });
  await frozen!.server.kill('SIGCONT');
  await client.close();
  assert.match(reply.message, /has ended/);
});

it('the stream of events has the ensemble only for those who may ask for it', async (t) => {
  const config = {
    ...(await commonConfig()),
    '4lw.commands.whitelist': 'srvr',
    'enforce.auth.enabled': 'true',
    'enforce.auth.schemes': 'digest',
  };
  const server = await startOkapi({ config });
  t.after(() => server.stop());
  const statusOf = async (route: string, authorization: string): Promise<number> => {
    const url = `http://127.0.0.1:${server.port}/api/v1/${route}`;
    const reply = await fetch(url, { headers: { authorization } });
    await reply.body!.cancel();
    return reply.status;
  };
  assert.equal(await statusOf('ensemble', 'digest ann:secret'), 403);
  assert.equal(await statusOf('events', 'digest ann:secret'), 200);
  assert.equal(await statusOf('events?ensemble=true', 'digest ann:secret'), 403);
  assert.equal(await statusOf('events?ensemble=true', SUPER), 200);
});

it('a proof that has come over TLS goes only to members with a trusted certificate', {
  skip: skipWithoutCertificates('pem'),
}, async (t) => {
  const certificates = await makeCertificates(makeFolder('members-tls'), { formats: 'pem' });
  const ensemble = await Ensemble.make(THREE, { config: await commonConfig() });
  t.after(() => ensemble.remove());
  const misnamed = await certificates.issue('misnamed', ['other.example']);
  for (const member of ensemble.members.values()) {
    member.config = {
      secureClientPort: String(await freePort()),
      'ssl.keyStore.location': (member.sid === 3 ? misnamed : certificates.server).pem,
      'ssl.trustStore.location': certificates.ca.pem,
      'ssl.clientAuth': 'none',
    };
  }
  await ensemble.startAll();
  const [first, second, third] = [1, 2, 3].map((sid) => ensemble.member(sid));
  const ca = await readFile(certificates.ca.pem);
  const secure = `127.0.0.1:${first!.config['secureClientPort']}`;
  await when(
    () => call<ApiEnsemble>(secure, 'ensemble', { ca }),
    (it) => it.members.every(({ isOkapi }) => isOkapi),
  );
  const undrain = (server: string): Call => ({ as: TOKEN, body: { server } });
  assert.match(
    (await call(secure, 'undrain', { ...undrain(second!.address), ca })).message,
    /accepts clients/,
  );
  const refused = await call(secure, 'undrain', { ...undrain(third!.address), ca });
  assert.match(refused.message, /its certificate is not trusted: it is not for 127/);
  // A ticket, and a login that renews it, must not make the server send the token as plain text.
  const token = TOKEN.slice('Bearer '.length);
  let { ticket } = await call<ApiLogin>(secure, 'login', { body: { token }, ca });
  for (const user of ['ann', 'bob']) {
    const body = { server: third!.address };
    assert.match((await call(first!.address, 'undrain', { ticket, body })).message, /not trusted/);
    ({ ticket } = await call<ApiLogin>(first!.address, 'login', { ticket, body: { user } }));
  }
  assert.match(
    (await call(first!.address, 'undrain', undrain(third!.address))).message,
    /accepts clients/,
  );
});
