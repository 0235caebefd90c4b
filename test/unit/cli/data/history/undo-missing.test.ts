/** `okapi undo --missing-since`, and what each undo of a delete reports as missing. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { hexText } from '../../../../../cli/output/value-text.ts';
import { CreateMode, type OkapiClient } from '../../../../../client/index.ts';
import { type CliOptions, runInProcess } from '../../../../support/in-process-cli.ts';
import { InProcessPort } from '../../../../support/in-process-port.ts';
import { throughGate } from '../../../../system/soak/accidents/write-gate.ts';
import { assertRun, deleteTree, ofBob, session, treeOf } from './history-fixtures.ts';

let server: InProcessPort;
before(async () => {
  server = await InProcessPort.start();
});
after(() => server.stop());

const run = (line: string, changed: CliOptions = {}) =>
  runInProcess([...line.split(' '), '-s', server.address], changed);
const idOf = (client: OkapiClient): string => hexText(client.session!.id);
const wholeIn = ({ out }: { out: string }): string =>
  /For the whole: okapi (.*) -s /.exec(out)![1]!;

/** Creates znodes whose values are their paths, and returns the last zxid. */
async function plant(client: OkapiClient, top: string, below: string): Promise<string> {
  for (const path of [top, ...below.split(' ').map((it) => `${top}/${it}`)])
    await client.create(path, path);
  return hexText(client.lastZxidSeen);
}

test('--missing-since restores the last values, and changes nothing that exists', async (t) => {
  const client = await session(t, server.address);
  const zxid = await plant(client, '/a', 'set gone blank blank/x chosen');
  for (const path of ['/a/set', '/a/gone']) await client.setData(path, 'last');
  for (const name of ['gone', 'blank', 'chosen']) await deleteTree(client, `/a/${name}`);
  await client.create('/a/blank');
  for (const path of ['/a/chosen', '/a/new']) await client.create(path, 'newer');
  const texts = async () => (await treeOf(client, '/a')).map(([, data]) => data).join();
  const line = `undo /a --missing-since ${zxid} --yes`;
  assertRun(await run(line), 1, /With --fill[\s\S]*Done: created 2 .*made again .*1 znode kept/);
  assert.equal(await texts(), '/a,,/a/blank/x,newer,last,newer,last');
  assertRun(await run(line), 1, /Nothing to do.*1 znode kept.*1 znode made again/);
  assertRun(await run(`${line} --partial`), 0, /Nothing to do/);
  assertRun(await run(`${line} --fill`), 0, /Done: changed 1 znode; 1 znode kept/);
  assert.equal(await texts(), '/a,/a/blank,/a/blank/x,newer,last,newer,last');
});

test('the plan names each deleter, and --except leaves out a session or a subtree', async (t) => {
  const [app, culprit] = [await session(t, server.address), await session(t, server.address)];
  const zxid = await plant(app, '/b', 'item conf rs,1,2 rs,1,2/x');
  await app.delete('/b/item');
  await deleteTree(culprit, '/b');
  const line = `undo /b --missing-since ${zxid}`;
  const deleters = `4 znodes in /b  by \\S+, session ${idOf(culprit)}\n.*/b/item  by \\S+, session ${idOf(app)}`;
  assertRun(await run(`${line} --dry-run`), 0, new RegExp(`Deleted by:\n.*${deleters}`));
  assertRun(await run(`${line} --yes --except 0x1234`), 1, /that session has deleted nothing/);
  assertRun(await run(`${line} --yes --except /b/typo`), 1, /\/b has no such znode/);
  assertRun(await run(`${line} --yes --row ${zxid}`), 2, /excludes --row/);
  assertRun(await run(`${line} --yes --except bob`), 2, /--except bob: expected/);
  assertRun(
    await run(`${line} --yes --except ${idOf(app)} --except /b/rs,1,2`),
    0,
    /Done: created 2 znodes; 3 znodes left out as asked\.$/m,
  );
  assert.deepEqual(await app.getChildren('/b'), ['conf']);
});

test('a moment that is too early or too late leads to the rest', async (t) => {
  const client = await session(t, server.address);
  const early = await plant(client, '/c', 'old');
  await client.create('/c/young');
  for (const name of ['old', 'young']) await client.delete(`/c/${name}`);
  assertRun(await run(`undo /c/young --missing-since ${early}`), 1, /Nothing to do.*For the whole/);
  const late = await run(`undo /c --missing-since ${hexText(client.lastZxidSeen)} --yes`);
  assertRun(late, 1, /Nothing to do.* 2 znodes still missing in \/c\. For the whole/);
  assertRun(
    await run(`undo /c --missing-since ${early} --yes`),
    1,
    /\/c\/young {2}by .*\n {4}okapi undo[\s\S]*Done: created 1 znode; only a part: 1 znode/,
  );
  assertRun(await run(`${wholeIn(late)} --yes`), 0, /Done: created 1 znode\.$/m);
});

test('the whole of a repeated delete has what was created between the attempts', async (t) => {
  const [first, second] = [await session(t, server.address), await session(t, server.address)];
  await plant(first, '/d', 'k1 k2 k3 k4');
  for (const name of ['k1', 'k2', 'k3']) await first.delete(`/d/${name}`);
  await first.create('/d/new');
  await deleteTree(second, '/d');
  const plan = await run('undo /d --dry-run');
  assertRun(plan, 0, /only a part: \/d will lack 3 znodes[\s\S]*Stop the application first/);
  const whole = /okapi (.*--missing-since.*) -s /.exec(plan.out)![1];
  assertRun(await run(`${whole} --yes`), 0, /Done: created 6 znodes\.$/m);
});

test('a value that only the first attempt has deleted is reported', async (t) => {
  const [first, second] = [await session(t, server.address), await session(t, server.address)];
  await plant(first, '/v', 'conf');
  await first.delete('/v/conf');
  await first.create('/v/conf');
  await deleteTree(second, '/v');
  const undo = await run('undo /v --yes');
  assertRun(undo, 0, /Done: created 2 znodes; 1 deleted value still missing/);
  const rest = /recreated empty:\n.*\n +okapi (.*) -s /.exec(undo.out)![1];
  assertRun(await run(`${rest} --yes`), 0, /Done: changed 1 znode\.$/m);
  assertRun(await run('get /v/conf'), 0, /^\/v\/conf$/m);
});

test('each row of a delete that broke off leads to the same whole', async (t) => {
  const client = await session(t, server.address);
  const zxid = await plant(client, '/e', 'a b b/x c d d/x stays');
  for (const name of ['d', 'c', 'b', 'a']) await deleteTree(client, `/e/${name}`);
  for (const name of ['a', 'b', 'c', 'd']) {
    const { out } = await run(`undo /e/${name} --dry-run`);
    assert(out.includes(`okapi undo /e --missing-since ${zxid} -s`), out);
    const json = await run(`undo /e/${name} --dry-run --json`);
    assert(json.out.includes(`"whole":"okapi undo /e --to ${zxid} --until`), json.out);
  }
});

test('items that were consumed before an accident are no part of its whole', async (t) => {
  const [app, culprit] = [await session(t, server.address), await session(t, server.address)];
  await plant(app, '/f', 'n0');
  for (let i = 0; i < 20; i++) {
    await app.delete(`/f/n${i}`);
    await app.create(`/f/n${i + 1}`);
  }
  await deleteTree(culprit, '/f');
  assertRun(await run('undo /f --yes'), 0, /Done: created 2 znodes; 20 other .* not restored\.$/m);
});

test('the last line has the tree after the writes, and not the plan', async (t) => {
  const [app, culprit] = [await session(t, server.address), await session(t, server.address)];
  const zxid = await plant(app, '/g', 'a b');
  const register = (path: string) => app.create(path, null, { mode: CreateMode.EPHEMERAL });
  for (const name of ['lock', 'p1', 'p2']) await register(`/g/${name}`);
  await app.delete('/g/lock');
  for (const name of ['a', 'p1', 'p2']) await culprit.delete(`/g/${name}`);
  const confirm = async (): Promise<boolean> => {
    await Promise.all([culprit.delete('/g/b'), register('/g/p2')]);
    return true;
  };
  const last = `1 znode still missing in /g; 1 ephemeral .*restart the client of session ${idOf(app)}`;
  assertRun(
    await run(`undo /g --missing-since ${zxid}`, { confirm }),
    1,
    new RegExp(`2 ephemeral znodes will be missing[^]*Done: created 1 .*${last}`),
  );
  assertRun(await run(`undo /g --to ${zxid} --yes`), 0, /Done: created 1 znode; 1 ephemeral/);
});

test('deletes that an ACL hides are never reported as absent', async (t) => {
  const [bob, other] = [
    await session(t, server.address, 'bob:pw'),
    await session(t, server.address),
  ];
  const zxid = await plant(bob, '/h', 'open closed closed/x');
  await bob.setACL('/h/closed', [ofBob(31)]);
  await bob.delete('/h/closed/x');
  await other.delete('/h/open');
  const hint = /ore can be missing: an ACL/;
  assertRun(await run(`undo -r /h --row ${hexText(other.lastZxidSeen)} --yes`), 0, hint);
  assertRun(await run(`undo /h --missing-since ${zxid} --yes`), 0, hint);
});

test('a missing ancestor returns with its last value and ACL', async (t) => {
  const bob = await session(t, server.address, 'bob:pw');
  const zxid = await plant(bob, '/i', 'x');
  await bob.setData('/i', 'last');
  await bob.setACL('/i', [ofBob(31)]);
  const then = await treeOf(bob, '/i');
  await deleteTree(bob, '/i');
  assertRun(
    await run(`undo /i/x --missing-since ${zxid} --yes --auth digest:bob:pw`),
    0,
    /Done: created 2 znodes\.$/m,
  );
  assert.deepEqual(await treeOf(bob, '/i'), then);
  assertRun(await run(`undo /typo --missing-since ${zxid} --until ${zxid}`), 1, /did not exist/);
});

test('a delete in reaction to a half-restored tree is reported', async (t) => {
  const app = await session(t, server.address);
  const names = Array.from({ length: 100 }, (_, i) => `t/${i}`);
  const zxid = await plant(app, '/j', `victim t ${names.join(' ')}`);
  await deleteTree(app, '/j/t');
  const { result } = await throughGate(
    Number(server.address.split(':')[1]),
    async (writeCount) => (writeCount === 1 ? app.delete('/j/victim') : undefined),
    (gate) =>
      runInProcess([
        ...`undo /j --missing-since ${zxid} --yes --max-bytes 1024 -s ${gate}`.split(' '),
        ...['--token-file', server.tokenFile],
      ]),
  );
  assertRun(result, 1, /Done: created 101 znodes; only a part: 1 znode still missing/);
});

test('an item returns although its name was used again, but not after it was consumed', async (t) => {
  const [app, culprit] = [await session(t, server.address), await session(t, server.address)];
  const zxid = await plant(app, '/k', 'n0 n1');
  await deleteTree(culprit, '/k');
  await app.create('/k');
  await app.delete(await app.create('/k/n0', 'consumed'));
  const line = `undo /k --missing-since ${zxid} --except ${idOf(app)} --fill --yes`;
  assertRun(await run(line), 0, /created 2 .*the first of several deleted values \(\/k\/n0/);
  assertRun(await run('get /k/n0'), 0, /^\/k\/n0$/m);
  await app.delete('/k/n0');
  assertRun(await run(line), 0, /Nothing to do.*1 znode left out/);
});

test('on a busy tree, a moment that is too early leads to the one before the accident', async (t) => {
  const [app, culprit] = [await session(t, server.address), await session(t, server.address)];
  const early = await plant(app, '/m', 'conf');
  for (let i = 0; i < 5; i++) await app.delete(await app.create(`/m/done${i}`));
  await app.create('/m/waiting');
  await deleteTree(culprit, '/m');
  const undo = await run(`undo /m --missing-since ${early} --overwrite --yes`);
  assertRun(undo, 1, /created 2 znodes; only a part: 1 znode still missing in \/m; 5 other/);
  assert.doesNotMatch(wholeIn(undo), /--overwrite|--fill/);
  assertRun(await run(`${wholeIn(undo)} --yes`), 0, /Done: created 1 znode; 5 other/);
  assert.deepEqual((await app.getChildren('/m')).toSorted(), ['conf', 'waiting']);
});

test('the whole in a plan has all that the plan would restore', async (t) => {
  const client = await session(t, server.address);
  const zxid = await plant(client, '/n', 'conf');
  await client.delete('/n/conf');
  await plant(client, '/n/jobs', '1 2');
  await deleteTree(client, '/n/jobs');
  const { out } = await run(`undo /n --missing-since ${zxid} --dry-run`);
  const whole = /okapi (.*--missing-since.*) -s /.exec(out)![1];
  assertRun(await run(`${whole} --yes`), 0, /Done: created 4 znodes\.$/m);
});

test('a znode named zookeeper in a chroot is reported', async (t) => {
  const client = await session(t, server.address);
  const zxid = await plant(client, '/l', 'x zookeeper');
  for (const name of ['x', 'zookeeper']) await client.delete(`/l/${name}`);
  const line = `undo / --missing-since ${zxid} --yes -s ${server.address}/l`;
  assertRun(await runInProcess(line.split(' ')), 1, /created 1 znode; only a part: 1 znode/);
});

for (const [top, options, exitCode] of [
  ['/yes', ' --yes', 1],
  ['/json', ' --yes --json', 1],
  ['/option', ' --yes --partial', 0],
  ['/answer', '', 0],
] as const) {
  test(`an undo of a part exits with ${exitCode} after${options || ' the question'}`, async (t) => {
    const client = await session(t, server.address);
    const early = await plant(client, top, 'old a b');
    await client.create(`${top}/young`);
    for (const name of ['old', 'young']) await client.delete(`${top}/${name}`);
    const confirm = async (question: string) => question.startsWith('Undo only a part');
    const said = exitCode === 0 ? /^(?![\s\S]*--partial accepts)/ : /--partial accepts that$/;
    const undo = await run(`undo ${top} --missing-since ${early}${options}`, { confirm });
    assertRun(undo, exitCode, said);
    assert.deepEqual((await client.getChildren(top)).toSorted(), ['a', 'b', 'old']);

    await client.transaction().setData(`${top}/a`, 'new').setData(`${top}/b`, 'new').commit();
    assertRun(await run(`undo ${top}/a${options}`, { confirm }), exitCode, said);
    assertRun(await run(`get ${top}/a`), 0, new RegExp(`^${top}/a$`, 'm'));
  });
}
