/** `okapi auth explain`, compared with what real operations do on real servers. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { inferAccess } from '../../../cli/ensemble/auth/infer-access.ts';
import { digestId } from '../../../client/digest-id.ts';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { isZkError } from '../../../client/zk-error.ts';
import type { AccessAction, AccessReport } from '../../../protocol/access-report.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { Permission } from '../../../protocol/permission.ts';
import { Random } from '../../support/random.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { startWithSasl, USERS, writeJaasFile } from '../../support/sasl-servers.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import type { TestServer } from '../../support/test-server.ts';

const SETTINGS = { superUser: 'müller', letAnySaslUserDoX: 'anybody' };

const entry = (scheme: string, id: string, perms: number): ACL => ({ perms, id: { scheme, id } });

const IDS: readonly (readonly [scheme: string, id: string])[] = [
  ['world', 'anyone'],
  ['ip', '127.0.0.0/8'],
  ['ip', '10.0.0.0/8'],
  ['digest', digestId('alice', 'right')],
  ['digest', digestId('carol', 'right')],
  ['sasl', 'bob'],
  ['sasl', 'dave'],
  ['sasl', 'anybody'],
];

type Credentials = { readonly digest?: string; readonly sasl?: keyof typeof USERS };

const CREDENTIALS: readonly Credentials[] = [
  {},
  { digest: 'alice:right' },
  { digest: 'alice:wrong' },
  { digest: 'super:test' },
  { sasl: 'bob' },
  { sasl: 'bob', digest: 'carol:right' },
  { sasl: 'super' },
];

async function start(t: TestContext, target: Target, settings: Record<string, string>) {
  return await startWithSasl(t, target, await writeJaasFile(t), settings);
}

async function logIn(t: TestContext, server: TestServer, { digest, sasl }: Credentials) {
  const client = await connect({
    servers: `127.0.0.1:${server.port}`,
    ...(sasl === undefined ? {} : { sasl: { username: sasl, password: USERS[sasl] } }),
  });
  t.after(() => client.close());
  if (digest !== undefined) await client.addAuth('digest', digest);
  return client;
}

function randomAcl(random: Random): ACL[] {
  const chosen = Array.from({ length: random.between(1, 3) }, () =>
    entry(...random.pick(IDS), random.between(1, Permission.ALL)),
  );
  // Long lists are searched by other code.
  const others = Array.from({ length: random.chance(20) ? 30 : 0 }, (_, index) =>
    entry('ip', `10.1.1.${index}`, Permission.ALL),
  );
  const readable = random.chance(40) ? [entry('world', 'anyone', Permission.READ)] : [];
  return [...others, ...chosen, ...readable];
}

/** A version that no znode has, so that a permitted operation fails and changes nothing. */
const NO_VERSION = 999;

/** Returns whether an operation passes the check of its permission. */
async function isPermitted(client: OkapiClient, action: AccessAction, path: string) {
  const operations: Record<AccessAction, () => Promise<unknown>> = {
    read: () => client.getData(path),
    write: () => client.setData(path, 'x', NO_VERSION),
    admin: () => client.setACL(path, [entry('world', 'anyone', 1)], NO_VERSION),
    createChild: () => client.create(`${path}/child`),
    deleteChild: () => client.delete(`${path}/child`, NO_VERSION),
    create: () => client.create(`${path}-`, null, { mode: 2 }),
    delete: () => client.delete(path, NO_VERSION),
  };
  try {
    await operations[action]();
    return true;
  } catch (error) {
    if (isZkError(error, ErrorCode.BADVERSION) || isZkError(error, ErrorCode.NODEEXISTS)) {
      return true;
    }
    if (isZkError(error, ErrorCode.NOAUTH) || isZkError(error, ErrorCode.NONODE)) return false;
    throw error;
  }
}

const COMPARISONS: readonly (readonly [Target, Record<string, string>, rounds: number])[] = [
  [OKAPI, SETTINGS, 50],
  [OKAPI, { skipACL: 'yes' }, 3],
  [APACHE, SETTINGS, 50],
];

for (const [target, settings, rounds] of COMPARISONS) {
  const title = `${target.name} with ${Object.keys(settings)}: operations do what the report says`;
  test(title, { skip: target.skip }, async (t) => {
    const server = await start(t, target, settings);
    const admin = await logIn(t, server, { digest: 'super:test' });
    const clients = await Promise.all(CREDENTIALS.map((each) => logIn(t, server, each)));
    const causes = new Set<string>();
    const compare = async (seed: number, index: number, path: string): Promise<void> => {
      const client = clients[index]!;
      const { digest } = CREDENTIALS[index]!;
      const question = { path, toServer: String, digests: digest === undefined ? [] : [digest] };
      const report = await (target === OKAPI
        ? client.explainAccess(path)
        : inferAccess(client, question));
      const place = `seed ${seed}, ${JSON.stringify(CREDENTIALS[index])}: ${JSON.stringify(report)}`;
      assert.doesNotMatch(JSON.stringify(report), /=/, `a hash is shown; ${place}`);
      for (const { action, granted, cause, znode, entry: named } of report.decisions) {
        causes.add(cause);
        if (target === APACHE && granted === null) continue;
        assert.equal(granted, await isPermitted(client, action, path), `${action}; ${place}`);
        if (cause === 'noNode') continue;
        const isReadable = await client.getACL(znode).then(Boolean, () => false);
        const isShown = named !== undefined || report.acls.some((acl) => acl.znode === znode);
        assert.equal(isShown, isReadable, `the ACL of ${znode}; ${place}`);
      }
    };
    for (let seed = 1; seed <= rounds; seed += 1) {
      const random = new Random(seed);
      await admin.create(`/${seed}`, null, { acl: randomAcl(random) });
      await admin.create(`/${seed}/node`, null, { acl: randomAcl(random) });
      await admin.create(`/${seed}/node/child`);
      const paths = [`/${seed}/node`, `/${seed}/absent`, `/${seed}/absent/below`];
      await Promise.all(paths.flatMap((path) => clients.map((_, i) => compare(seed, i, path))));
    }
    const usual = ['entry', 'hiddenAcl', 'noEntry', 'saslSuper', 'otherPassword', 'setting'];
    for (const cause of settings === SETTINGS ? usual : ['setting']) {
      assert.ok(causes.has(cause), `no decision had the cause ${cause}`);
    }
  });
}

async function explain(server: TestServer, ...args: string[]) {
  const named = args.includes('--server') ? [] : ['--server', `127.0.0.1:${server.port}`];
  return await runOkapi(['auth', 'explain', ...args, ...named]);
}

async function explained(server: TestServer, ...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await explain(server, ...args);
  assert.equal(exitCode, 0, stderr);
  return stdout;
}

for (const target of [APACHE, OKAPI]) {
  test(`${target.name}: the command names entries and settings`, {
    skip: target.skip,
  }, async (t) => {
    const server = await start(t, target, SETTINGS);
    const admin = await logIn(t, server, { digest: 'super:test' });
    const alice = entry('digest', digestId('alice', 'right'), Permission.ALL);
    const escapes = entry('digest', '\u001b[2J\u009b\n:hash', Permission.WRITE);
    await admin.create('/app', null, { acl: [alice, entry('ip', '127.0.0.0/8', 1), escapes] });
    await admin.create('/app/secret', null, { acl: [alice] });

    const right = await explained(server, '/app', '--auth', 'digest:alice:right');
    assert.match(right, /^read +granted +by the entry ip:127.0.0.0\/8:r of \/app$/m);
    assert.match(right, /^write +granted +by the entry digest:alice:cdrwa of \/app$/m);
    assert.match(right, /^delete this znode +granted +by the entry world:anyone:cdrwa of \/$/m);
    assert.ok(right.includes('digest:\\u001b[2J\\u009b\\u000a:w'), right);
    assert.equal(right.includes('does not explain'), target === APACHE);

    const wrong = await explained(server, '/app', '--auth', 'digest:alice:wrong');
    assert.match(wrong, /^write +denied +the entry digest:alice:cdrwa .* another password$/m);

    const chrooted = ['--server', `127.0.0.1:${server.port}/app`];
    const hidden = await explained(server, '/secret', '--auth', 'digest:alice:wrong', ...chrooted);
    assert.match(hidden, /^read +denied +by the ACL of \/app\/secret, which this client cannot/m);
    assert.match(hidden, /Check the digest password/);
    assert.doesNotMatch(hidden, /ACL of \/app\/secret {2}/);

    const json = await explained(server, '/app', '--auth', 'digest:super:test', '--json');
    assert.match(json, /^[ -~]*\n$/);
    const { decisions } = JSON.parse(json) as AccessReport;
    assert.equal(decisions[0]?.setting, 'DigestAuthenticationProvider.superDigest');
  });

  test(`${target.name}: required authentication is named`, { skip: target.skip }, async (t) => {
    const server = await start(t, target, { sessionRequireClientSASLAuth: 'true' });
    assert.match(await explained(server, '/'), /^read +denied .*sessionRequireClientSASLAuth/m);
    const asBob = await explained(server, '/', '--auth', `sasl:bob:${USERS.bob}`);
    assert.match(asBob, /^read +granted +by the entry world:anyone:cdrwa of \/$/m);
    assert.match(asBob, /^delete this znode +denied +\/ belongs to the server$/m);
  });
}

test('another session is explained to the super user only', { skip: OKAPI.skip }, async (t) => {
  const server = await start(t, OKAPI, SETTINGS);
  const bob = await logIn(t, server, { sasl: 'bob' });
  await bob.create('/app', null, { acl: [entry('sasl', 'anybody', Permission.WRITE)] });
  const ofBob = ['/app', '--session', int64ToHex(bob.session!.id)];
  const asSuper = ['--auth', 'digest:super:test'];

  const text = await explained(server, ...ofBob, ...asSuper);
  assert.match(text, /^identities +ip:127.0.0.1, sasl:bob$/m);
  assert.match(text, /^write +granted .*sasl:anybody:w of \/app, with the setting letAnySasl/m);
  assert.match(text, /^read +denied +no entry of \/app/m);
  // Through a tunnel, the command does not use the token of this machine.
  const tunnel = await TcpProxy.start({ port: server.port });
  t.after(() => tunnel.stop());
  const remote = ['--server', tunnel.address];
  for (const credentials of [[], ['--auth', 'digest:super:guess']]) {
    const { exitCode, stdout, stderr } = await explain(server, ...remote, ...ofBob, ...credentials);
    assert.deepEqual([exitCode, stdout], [1, '']);
    assert.match(stderr, /pass --token-file .*--auth digest:super/);
  }
  const unknown = await explain(server, '/app', '--session', '0x1', ...asSuper);
  assert.match(unknown.stderr, /session 0x1 has no connection to this server/);
});
