/** The ACLs of new znodes, for the commands and for the API on the same server. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ClientTree } from '../../../../cli/connect/client-tree.ts';
import { parseAcl } from '../../../../cli/data/node/acl-operand.ts';
import { requestOn } from '../../../../cli/data/node/read-tree.ts';
import { aclText } from '../../../../cli/output/value-text.ts';
import { digestId } from '../../../../client/index.ts';
import { ApiError } from '../../../../subtree/api/api-error.ts';
import { copySubtree, importFile } from '../../../../subtree/transfer/copy-requests.ts';
import { applyEdits } from '../../../../subtree/write/apply-edits.ts';
import { parseEdits } from '../../../../subtree/write/edits.ts';
import { startCli } from '../../../support/in-process-cli.ts';

const OPEN = 'world:anyone:cdrwa';
const ANN_ID = `digest:${digestId('ann', 'pw')}`;
const ANN = `${ANN_ID}:cdrwa`;
const SHARED = `${ANN},ip:10.0.0.1:r`;
const OPEN_JSON = [{ scheme: 'world', id: 'anyone', perms: 31 }];

/** Starts a server with the open subtree /dev/app, and /vault. All callers are ann. */
async function start(t: TestContext, vaultAcl: string = ANN) {
  const { okapi, client } = await startCli(t);
  await client.addAuth('digest', 'ann:pw');
  await client.create('/dev/app/x', 'one', { parents: true });
  await client.create('/vault', null, { acl: parseAcl(vaultAcl) });
  const tree = ClientTree.of(client, { auth: 'digest:ann:pw' });
  const request = requestOn(Object.assign(tree, { openState: async () => 'it has no HTTP' }));
  const run = (line: string, input = '') => okapi(`${line} --auth digest:ann:pw`, { input });
  const succeed = async (line: string, input = '') => {
    const result = await run(line, input);
    assert.equal(result.exitCode, 0, result.err);
    return result;
  };
  const aclsOf = (...paths: string[]) =>
    Promise.all(paths.map(async (it) => aclText((await client.getACL(it)).acl)));
  const change = (...changes: object[]) => applyEdits(request, parseEdits({ changes }));
  const text = (await succeed('export /dev/app')).out;
  return { client, request, run, succeed, okapi, aclsOf, change, text };
}

type Started = Awaited<ReturnType<typeof start>>;
/** Resolves with the error, or with null. With `hasAcl`, it states the open ACL. */
type Writer = (server: Started, hasAcl: boolean) => Promise<string | null>;

function command(line: string): Writer {
  return async ({ run, text }, hasAcl) => {
    const { exitCode, err } = await run(hasAcl ? `${line} --acl ${OPEN}` : line, text);
    if (exitCode !== 0) assert.match(err, /of its own with --acl/);
    return exitCode === 0 ? null : err;
  };
}

function api(send: (server: Started, more: object) => Promise<unknown>): Writer {
  return (server, hasAcl) =>
    send(server, hasAcl ? { acl: OPEN_JSON } : {}).then(
      () => null,
      (error: unknown) => {
        assert(error instanceof ApiError && error.problem.code === 'ACL_REQUIRED', String(error));
        return error.message;
      },
    );
}

const DEEP = ['/vault/a', '/vault/a/b'];
const COPIED = [...DEEP, '/vault/a/b/x'];
const WRITERS: readonly (readonly [string, Writer, readonly string[]])[] = [
  ['create', command('create /vault/a'), ['/vault/a']],
  ['create -p', command('create -p /vault/a/b'), DEEP],
  ['create --sequential', command('create --sequential /vault/'), ['/vault/0000000000']],
  [
    'create -p --sequential',
    command('create -p --sequential /vault/a/'),
    ['/vault/a', '/vault/a/0000000000'],
  ],
  ['cp', command('cp -rp /dev/app /vault/a/b'), COPIED],
  ['mv', command('mv /dev/app /vault/'), ['/vault/app', '/vault/app/x']],
  ['import', command('import - /vault/a/b'), COPIED],
  [
    'POST changes',
    api(({ change }, more) =>
      change(
        { op: 'create', path: '/vault/a/b', parents: true, ...more },
        { op: 'create', path: '/vault/a/b/x' },
      ),
    ),
    COPIED,
  ],
  [
    'POST copy',
    api(({ request }, more) =>
      copySubtree(request, { from: '/dev/app', to: '/vault/a/b', parents: true, ...more }),
    ),
    COPIED,
  ],
  [
    'POST import',
    api(({ request, text }, more) =>
      importFile(request, { file: { text }, path: '/vault/a/b', ...more }),
    ),
    COPIED,
  ],
];

for (const [name, write, paths] of WRITERS) {
  test(`${name} gives new znodes the ACL of the nearest ancestor`, async (t) => {
    const server = await start(t, SHARED);
    assert.equal(await write(server, false), null);
    assert.deepEqual(
      await server.aclsOf(...paths),
      paths.map(() => SHARED),
    );
  });

  test(`${name} asks for an ACL before it writes, if the parent's is of no use`, async (t) => {
    for (const [acl, why] of [
      [`${ANN_ID}:cdrw`, /its hashes are hidden/],
      [`${ANN_ID}:cw`, /you may not read that ACL/],
      ['world:anyone:cr', /nobody could write the new znode/],
    ] as const) {
      const server = await start(t, acl);
      assert.match((await write(server, false)) ?? 'no error', why);
      assert.equal(await server.client.exists(paths[0]!), null);
      assert.equal(await write(server, true), null);
      assert.deepEqual(
        await server.aclsOf(...paths),
        paths.map(() => OPEN),
      );
    }
  });
}

test('a caller who may not create there is told so, and is not asked for an ACL', async (t) => {
  const { okapi, change } = await start(t);
  assert.match((await okapi('create /vault/a')).err, /not permitted by the ACL; log in/);
  assert.match((await okapi('create /none/a')).err, /its parent does not exist; -p/);
  await assert.rejects(change({ op: 'create', path: '/none/a' }), /\/none does not exist/);
});

test('a copy keeps the ACLs that were chosen, and says if it restricts a znode', async (t) => {
  const { succeed, aclsOf } = await start(t);
  await succeed(`create /dev/app/own --acl ${SHARED}`);
  await succeed(`create /dev/app/own/public --acl ${OPEN}`);
  const below = (top: string) => ['', '/own', '/own/public', '/x'].map((it) => top + it);
  const { err } = await succeed('cp -r /dev/app /vault/app');
  assert.match(err, /^warning: \/vault\/app \(and 2 more\): everybody may read it in the source/);
  assert.deepEqual(await aclsOf(...below('/vault/app')), [ANN, SHARED, SHARED, ANN]);
  assert.match((await succeed('cp -r /dev/app /vault/app')).out, /0 created, 4 unchanged/);
  await succeed('mv /vault/app /dev/back');
  assert.deepEqual(await aclsOf(...below('/dev/back')), [ANN, SHARED, SHARED, ANN]);
  await succeed('cp -r /dev/app /same');
  assert.deepEqual(await aclsOf(...below('/same')), [OPEN, SHARED, OPEN, OPEN]);
  await succeed('cp -r /dev/app /vault/all --acl parent');
  assert.deepEqual(await aclsOf(...below('/vault/all')), [ANN, ANN, ANN, ANN]);
});

for (const acl of [OPEN, 'world:anyone:cdrw', `${ANN},world:anyone:r`]) {
  test(`a source with ${acl} opens nothing at a protected destination`, async (t) => {
    const { client, succeed, request, aclsOf } = await start(t);
    const lines = ['cp -r /stage', 'import -', 'POST import', 'mv /stage'];
    await client.create('/stage', null, { acl: parseAcl(acl) });
    for (const name of ['new', 'pw']) await client.create(`/stage/${name}`, 'staged');
    const text = (await succeed('export /stage')).out;
    for (const [at, line] of lines.entries()) {
      const path = `/vault/${at}`;
      await succeed(`create -p ${path}/pw old`);
      const warnings = line.startsWith('POST')
        ? (await importFile(request, { file: { text }, path, existing: 'overwrite' })).warnings
        : (await succeed(`${line} ${path} --overwrite`, text)).err;
      assert.match(String(warnings), /\(and 1 more\): it keeps its ACL/, line);
      assert.deepEqual(await aclsOf(path, `${path}/new`, `${path}/pw`), [ANN, ANN, ANN], line);
      assert.equal((await succeed(`get ${path}/pw`)).out.trim(), 'staged');
    }
    await succeed('import - /vault/fresh', text);
    assert.deepEqual(await aclsOf('/vault/fresh', '/vault/fresh/pw'), [ANN, ANN]);
    await succeed('import - /dev/fresh', text);
    assert.deepEqual(await aclsOf('/dev/fresh', '/dev/fresh/pw'), [acl, OPEN]);
  });
}

test('an import to the original path opens an existing znode only with --acl', async (t) => {
  const { succeed, request, aclsOf, text } = await start(t);
  const paths = ['/dev/app', '/dev/app/x'];
  for (const acl of [ANN, `${ANN},world:anyone:r`]) {
    await succeed(`acl ${paths.join(' ')} --set ${acl}`);
    assert.match((await succeed('import - --overwrite', text)).err, /it keeps its ACL/);
    await importFile(request, { file: { text }, existing: 'overwrite' });
    assert.deepEqual(await aclsOf(...paths), [acl, acl]);
  }
  await succeed(`import - --overwrite --acl ${OPEN}`, text);
  assert.deepEqual(await aclsOf(...paths), [OPEN, OPEN]);
});

test('a restricted source does not open the children of a protected znode', async (t) => {
  const { succeed, aclsOf } = await start(t);
  await succeed(`acl /dev/app --set ${SHARED}`);
  await succeed('create /dev/app/new --acl world:anyone:r');
  await succeed('create /vault/x');
  await succeed('cp -r /dev/app /vault --overwrite');
  assert.deepEqual(await aclsOf('/vault', '/vault/new', '/vault/x'), [SHARED, SHARED, ANN]);
});

test('below a protected parent, only a restore stays open, with a warning', async (t) => {
  const { succeed, aclsOf, text } = await start(t);
  await succeed(`acl /dev --set ${ANN}`);
  await succeed('mv /dev/app /dev/renamed');
  const { err } = await succeed('import -', text);
  assert.match(err, /^warning: \/dev\/app: everybody may read it, .* its parent is protected/);
  assert.deepEqual(await aclsOf('/dev/renamed', '/dev/app', '/dev/app/x'), [ANN, OPEN, OPEN]);
});

for (const [existing, option] of [
  ['overwrite', ' --overwrite'],
  ['keep', ' --skip-existing'],
  ['refuse', ''],
]) {
  for (const acls of [true, false]) {
    test(`POST import equals the command with existing=${existing}, acls=${acls}`, async (t) => {
      const { succeed, run, request, aclsOf } = await start(t);
      await succeed(`create /dev/app/db hush --acl ${ANN}`);
      const text = (await succeed('export /dev/app')).out;
      for (const top of ['/cli', '/api']) await succeed(`create -p ${top}/db old`);
      const { exitCode } = await run(`import - /cli${option}${acls ? '' : ' --acl parent'}`, text);
      const sent = importFile(request, { file: { text }, path: '/api', existing, acls });
      assert.equal(await sent.then(() => 0).catch(() => 1), exitCode);
      const [cli, http] = [await succeed('export /cli'), await succeed('export /api')];
      assert.equal(http.out.replaceAll('/api', '/cli'), cli.out);
      assert.deepEqual(await aclsOf('/api/db'), [acls && existing === 'overwrite' ? ANN : OPEN]);
    });
  }
}

test('the last line of an export counts the masked ACLs', async (t) => {
  const { okapi } = await start(t, `${ANN},world:anyone:r`);
  const { lines, err } = await okapi('export /vault');
  assert.equal(lines.at(-1), '{"end":true,"count":1,"denied":0,"masked":1}');
  assert.match(err, /the ACLs of 1 znode lack the hashes of digests/);
});
