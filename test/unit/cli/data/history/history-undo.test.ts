/** `okapi history`, `--at` and `okapi undo`. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { hexText } from '../../../../../cli/output/value-text.ts';
import { CreateMode, type OkapiClient } from '../../../../../client/index.ts';
import {
  type CliOptions,
  type CliResult,
  runInProcess,
  startCli,
} from '../../../../support/in-process-cli.ts';
import { InProcessPort } from '../../../../support/in-process-port.ts';
import {
  assertRun,
  BOB,
  createApp,
  deleteTree,
  READ_BY_ALL,
  session,
  treeOf,
} from './history-fixtures.ts';

describe('on a default installation', () => {
  let server: InProcessPort;
  let servers = '';
  const run = (line: string, changed: CliOptions = {}): Promise<CliResult> =>
    runInProcess([...line.split(' '), '-s', servers], changed);
  const textOf = async (client: OkapiClient, path: string): Promise<string> =>
    String((await client.getData(path)).data);
  before(async () => {
    server = await InProcessPort.start();
    servers = server.address;
  });
  after(() => server.stop());

  test('a recursive delete is one row, and one multi takes it back after consent', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/a', '/a/b', '/a/b/c', '/a/d']) await client.create(path, path);
    const then = await treeOf(client, '/a');
    await deleteTree(client, '/a');
    for (const line of ['/a', '/a/b/c', '-r /a/b', '-r /']) {
      const history = await run(`history ${line}`);
      assertRun(history, 0, /^.*deleted 4 znodes.* by 127\.0\.0\.1:[\s\S]*reaches back to/);
      assert.equal(history.out.match(/deleted/g)?.length, 1);
    }
    assertRun(await run('undo /a'), 1, /create {2}\/a\/b\/c[\s\S]*no terminal.*--yes/);
    assertRun(await run('undo /a --dry-run --yes'), 0, /versions and sequential numbers continue/);
    assert.equal(await client.exists('/a'), null);
    assertRun(await run('undo /a/b --yes'), 0, /reaches beyond \/a\/b/);
    assert.deepEqual(await treeOf(client, '/a'), then);
    assert.deepEqual((await client.exists('/a/d'))?.czxid, (await client.exists('/a'))?.czxid);
    assertRun(await run('undo /a --yes'), 0, /deleted 4 znodes/);
  });

  test('with --at, the commands that read print what they printed then', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/p', '/p/a', '/p/a/b']) await client.create(path, path);
    const zxid = hexText(client.lastZxidSeen);
    const lines = ['get /p/a', 'ls /p', 'ls -lR /p', 'tree /p', 'export /p', 'du /p', 'stat /p'];
    const then = [];
    for (const line of lines) then.push((await run(line)).out);
    await deleteTree(client, '/p/a');
    for (const [i, line] of lines.entries()) {
      const { out, err } = await run(`${line} --at ${zxid}`);
      assert.equal(out, then[i], err);
      assert.match(err, /^As of .* reaches back to/);
    }
    assertRun(await run(`diff /p --at ${zxid}`), 1, /^- \/p\/a\n/);
  });

  test('a znode that is changed or replaced while the user is asked stays', async (t) => {
    const client = await session(t, servers);
    await client.create('/race', 'old');
    for (const isReplaced of [false, true]) {
      await client.delete('/race');
      await client.create('/race', 'old');
      await client.setData('/race', 'bad');
      const confirm = async (): Promise<boolean> => {
        if (isReplaced) await client.transaction().delete('/race').create('/race').commit();
        await client.setData('/race', 'theirs');
        return true;
      };
      assertRun(await run('undo /race', { confirm }), 1, /nothing was changed: \/race has changed/);
      assert.equal(await textOf(client, '/race'), 'theirs');
    }
  });

  test('the printed undo restores around what clients make before and after its plan', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/m', '/m/beat', '/m/config', '/m/ids'])
      await client.multi([{ kind: 'create', path, data: 'old', minVersion: 50 }]);
    await client.multi([{ kind: 'raise', path: '/m/ids', sequence: 1e9 }]);
    const hint = /to undo: okapi (.*) -s/.exec((await run('rm -r /m')).out)![1]!;
    await client.create('/m');
    await client.create('/m/beat', 'new');
    assertRun(
      await run('undo /m --yes'),
      1,
      /nothing was changed.*\nTo restore.*\n.*deleted 4 znodes/,
    );
    const confirm = async (): Promise<boolean> => {
      await client.setData('/m/beat', 'newer');
      await client.create('/m/ids', null, { mode: CreateMode.CONTAINER });
      await client.create('/m/theirs', 'stays');
      return true;
    };
    assertRun(
      await run(hint, { confirm }),
      0,
      /\/m\/beat: it was recreated, and keeps[\s\S]*Done.*1 znode kept/,
    );
    const texts = async () => (await treeOf(client, '/m')).map(([, data]) => data).join();
    assert.equal(await texts(), 'old,newer,old,old,stays');
    const stats = await Promise.all(['/m', '/m/beat', '/m/ids'].map((it) => client.exists(it)));
    assert.deepEqual(
      stats.map((it) => it?.version),
      [50, 51, 50],
    );
    assert.equal(stats[2]?.cversion, 2e9);
    assert.deepEqual(await client.getLifetimes(['/m/ids']), [{ kind: 'persistent' }]);
    assertRun(await run(`${hint} --yes --overwrite`), 0, /Done: changed 1 znode\./);
    assert.equal(await texts(), 'old,old,old,old,stays');
  });

  test('after --to, counters are beyond those that a znode had at its later delete', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/v', '/v/a']) await client.create(path, 'then');
    const zxid = hexText(client.lastZxidSeen);
    await client.multi([
      { kind: 'setData', path: '/v/a', data: 'later' },
      { kind: 'raise', path: '/v', sequence: 500 },
    ]);
    await deleteTree(client, '/v');
    assertRun(await run(`undo /v/a --to ${zxid} --yes`), 0, /Done: created 2 znodes\./);
    assert.deepEqual(
      [await textOf(client, '/v/a'), (await client.exists('/v/a'))?.version],
      ['then', 2],
    );
    assert.equal(
      await client.create('/v/', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL }),
      '/v/0000000500',
    );
  });

  test('the undo of the target of a move brings the source back, also after several multis', async (t) => {
    const client = await session(t, servers, 'bob:pw');
    await createApp(client, '/from');
    const then = await treeOf(client, '/from');
    for (const option of ['', ' --max-bytes 500']) {
      assertRun(await run(`mv /from /to ${BOB.join(' ')}${option}`), 0, /moved/);
      assertRun(
        await run(`undo /to --yes ${BOB.join(' ')}`),
        0,
        /Done: created 5 znodes, deleted 5/,
      );
      assert.deepEqual([await treeOf(client, '/from'), await client.exists('/to')], [then, null]);
    }
  });

  test('the target of a move stays if it was used, or if its source has another value', async (t) => {
    const client = await session(t, servers);
    await client.create('/used');
    assertRun(await run('mv /used /used2'), 0, /moved/);
    await client.delete(
      await client.create('/used2/', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL }),
    );
    assertRun(await run('undo /used --yes'), 1, /used2 cannot .*changed later; okapi mv/);
    await client.create('/cfg', 'only');
    assertRun(await run('mv /cfg /cfg2'), 0, /moved/);
    await client.create('/cfg', 'default');
    assertRun(await run('undo /cfg2 --yes'), 1, /nothing was changed: \/cfg2 .*--overwrite/);
    assertRun(await run('undo /cfg2 --yes --overwrite'), 0, /Done/);
    assert.deepEqual([await textOf(client, '/cfg'), await client.exists('/cfg2')], ['only', null]);
  });

  test('parents that went after their children return, or get their counters back', async (t) => {
    const [client, other] = [await session(t, servers), await session(t, servers)];
    const parents = [0, 1, 2, 3, 4].map((it) => `/qs/${it}`);
    await client.create('/qs');
    for (const path of parents) {
      await client.multi([
        { kind: 'create', path },
        { kind: 'create', path: `${path}/item` },
        { kind: 'raise', path, sequence: 10 },
      ]);
    }
    await client.multi(parents.map((it) => ({ kind: 'delete', path: `${it}/item` })));
    const row = hexText(client.lastZxidSeen);
    for (const path of parents) await other.delete(path);
    await other.create('/qs/0', 'theirs');
    assertRun(await run(`undo -r /qs --row ${row} --yes`), 0, /created 9 znodes, raised/);
    for (const path of parents) assert.equal((await client.exists(path))?.cversion, 19, path);
    assert.equal(await textOf(client, '/qs/0'), 'theirs');
  });

  test('a parent that was made again is named if an ACL hides its counters', async (t) => {
    const [bob, other] = [await session(t, servers, 'bob:pw'), await session(t, servers)];
    const unreadable = [{ perms: 14, id: { scheme: 'world', id: 'anyone' } }];
    for (const when of ['then', 'later', 'twice', 'now', 'stayed']) {
      const top = `/hidden-${when}`;
      for (const path of [top, `${top}/q`, `${top}/q/item`]) await bob.create(path);
      if (when === 'then' || when === 'stayed') await bob.setACL(top, unreadable);
      const zxid = hexText(bob.lastZxidSeen);
      if (when === 'later' || when === 'twice') await bob.setACL(top, unreadable);
      await bob.delete(`${top}/q/item`);
      for (let count = { stayed: 0, twice: 2 }[when] ?? 1; count > 0; count--) {
        for (const path of [`${top}/q`, top]) await other.delete(path);
        for (const path of [top, `${top}/q`]) await other.create(path);
      }
      if (when === 'now') await other.setACL(top, unreadable);
      const undo = await run(`undo ${top}/q/item --to ${zxid} --yes`);
      // The ACL with which it was deleted hides the past below it, too.
      if (when !== 'now' && when !== 'stayed') {
        assertRun(undo, 1, /an ACL that an ancestor has had since denies READ/);
        continue;
      }
      assertRun(undo, 0, /created 1 znode/);
      assert.equal(
        undo.out.includes(`${top}: the history lacks or hides`),
        when !== 'stayed',
        when,
      );
      assert.equal(undo.out.includes('counters that may be too low'), when !== 'stayed', when);
      const again = await run(`undo ${top}/q/item --to ${zxid} --yes`);
      assertRun(again, 0, when === 'stayed' ? /as it was then\.$/m : /Nothing to do.*too low/);
    }
  });

  test('a parent gets its counters if it is younger than the moment, or than the plan', async (t) => {
    const [client, other] = [await session(t, servers), await session(t, servers)];
    await client.create('/young');
    const zxid = hexText(client.lastZxidSeen);
    for (const path of ['/young/q', '/young/q/item']) await other.create(path);
    await other.multi([{ kind: 'raise', path: '/young/q', sequence: 1000 }]);
    await client.delete('/young/q/item');
    const line = `undo /young --to ${zxid} --deleted-by ${hexText(client.session!.id)}`;
    const remake = async (): Promise<boolean> => {
      await other.transaction().delete('/young/q').create('/young/q').commit();
      return true;
    };
    const asked = { canAsk: () => true, confirm: remake };
    assertRun(await run(line, asked), 1, /nothing was changed: \/young\/q has changed since/);
    assertRun(await run(`${line} --yes`), 0, /Done: created 1 znode, raised[^;]*$/);
    const next = await other.create('/young/q/', '', { mode: CreateMode.PERSISTENT_SEQUENTIAL });
    assert(Number(next.slice(-10)) >= 1000, next);
  });

  test('--deleted-by does not bring back a znode that existed only within a multi', async (t) => {
    const client = await session(t, servers);
    await client.create('/blocks');
    const zxid = hexText(client.lastZxidSeen);
    // So ClickHouse checks that a znode does not exist.
    for (const path of ['/blocks/a', '/blocks/b'])
      await client.transaction().create(path).delete(path).commit();
    await client.create('/blocks/a', 'all_0_0_0');
    await client.delete('/blocks/a');
    const line = `undo /blocks --to ${zxid} --deleted-by ${hexText(client.session!.id)} --yes`;
    assertRun(await run(line), 0, /Done: created 1 znode/);
    assertRun(await run('get /blocks/a'), 0, /^all_0_0_0$/m);
  });

  test('--to overwrites a write after its plan only in a heartbeat that it has named', async (t) => {
    const client = await session(t, servers);
    await client.create('/hb', 'then');
    const line = `undo /hb --to ${hexText(client.lastZxidSeen)}`;
    const confirm = async () => (await client.setData('/hb', 'theirs')) !== null;
    for (let i = 0; i < 4; i++) await confirm();
    assertRun(await run(line, { confirm }), 1, /nothing was changed: \/hb has changed/);
    assertRun(await run(line, { confirm }), 0, /\/hb: a client keeps writing to it/);
    assert.equal(await textOf(client, '/hb'), 'then');
  });

  test('a plain undo names a recent delete, and not the items that a consumer took', async (t) => {
    const client = await session(t, servers);
    const items = [1, 2, 3].map((it) => `/y/q/n000000000${it}`);
    for (const path of ['/y', '/y/cfg', '/y/q', ...items]) await client.create(path);
    assertRun(await run('rm /y/cfg'), 0, /^/);
    for (const path of items) await client.delete(path);
    await client.create('/y/new');
    assertRun(
      await run('undo /y --dry-run'),
      0,
      /You may mean.*\n.*deleted \/y\/cfg.*\n {2}okapi undo .*\nHistory/,
    );
  });

  test('a creation is not taken back if a client has added a child', async (t) => {
    const client = await session(t, servers);
    await client.create('/grown');
    const row = hexText(client.lastZxidSeen);
    await (await session(t, servers)).create('/grown/theirs');
    assertRun(await run(`undo /grown --row ${row} --yes`), 1, /it has children that remain/);
  });

  test('an earlier row does not overwrite a later change', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/l', '/l/x', '/l/y']) await client.create(path, '1');
    await client.transaction().setData('/l/x', '2').setData('/l/y', '2').commit();
    const row = hexText(client.lastZxidSeen);
    await client.setData('/l/x', '3');
    assertRun(await run(`undo /l --row ${row} --yes`), 1, /\/l\/x cannot .* changed later/);
    assert.equal(await textOf(client, '/l/y'), '2');
    assertRun(await run(`undo /l/y --dry-run`), 0, /The multi has 1 more change/);
    assertRun(await run(`undo /l/y --dry-run --json`), 0, /"isPart":true/);
    assertRun(await run(`undo /l --row ${row} --yes --partial`), 0, /1 znode left out/);
    assert.deepEqual([await textOf(client, '/l/x'), await textOf(client, '/l/y')], ['3', '1']);
  });

  test('ephemerals do not return, and sequential children continue where they were', async (t) => {
    const client = await session(t, servers);
    const next = (): Promise<string> =>
      client.create('/q/n-', null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
    await client.create('/q');
    for (let i = 0; i < 4; i++) await client.delete(await next());
    await next();
    await client.setData('/q', 'ends the run');
    await client.create('/q/owner', null, { mode: CreateMode.EPHEMERAL });
    assertRun(await run('history -r /q'), 0, /Not shown: 1 row of ephemeral/);
    assertRun(await run('history -r /q --ephemerals'), 0, /created \/q\/owner \(ephemeral\)/);
    await deleteTree(client, '/q');
    const deleted = JSON.parse((await run('history /q --json')).out.split('\n')[0]!);
    assert.equal(Date.parse(deleted.time), deleted.lastWallMs);
    assertRun(
      await run('undo /q --dry-run --json'),
      0,
      /"skipNumbers","path":"\/q","count":[1-6],/,
    );
    assertRun(await run('undo /q --yes'), 0, /\/q\/owner: it was ephemeral/);
    assert.deepEqual(await client.getChildren('/q'), ['n-0000000004']);
    assert.equal(await next(), '/q/n-0000000006');
  });

  test('values and ACLs that the user may not see are neither shown nor restored', async (t) => {
    const bob = await session(t, servers, 'bob:pw');
    await createApp(bob, '/r');
    const zxid = hexText(bob.lastZxidSeen);
    await bob.setData('/r/config', 'changed');
    assertRun(await run('history /r/config/secret'), 1, /denies READ/);
    assertRun(await run(`get /r/config/secret --at ${zxid}`), 1, /denies READ/);
    assertRun(await run('undo /r/config --yes'), 1, /nothing was changed: an ACL does not permit/);
    await deleteTree(bob, '/r');
    assert.doesNotMatch((await run('history -r /r')).out, /-key/);
    for (const line of ['undo /r --yes', `undo /r --to ${zxid} --yes`]) {
      assertRun(await run(line), 1, /\/r\/config: the hashes[\s\S]*secret: its old value/);
    }
    assert.equal(await bob.exists('/r'), null);
  });

  test('without a login, a znode whose ACL forbids creating children returns', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/s', '/s/child']) await client.create(path, 'x');
    await client.setACL('/s', [{ ...READ_BY_ALL, perms: 9 }]);
    const then = await treeOf(client, '/s');
    await deleteTree(client, '/s');
    assertRun(await run('undo /s --yes'), 0, /repeat:\n {2}okapi undo \/s -r --row 0x\w+ -s /);
    assert.deepEqual(await treeOf(client, '/s'), then);
    assertRun(await run('undo /s --yes'), 1, /last step of an undo/);
  });

  test('a subtree above the limit of a request returns in parts, also with a chroot', async (t) => {
    const client = await session(t, servers);
    for (const path of ['/c', '/c/big']) await client.create(path);
    for (const name of ['a', 'b', 'c']) await client.create(`/c/big/${name}`, name.repeat(700_000));
    const then = await treeOf(client, '/c');
    await deleteTree(client, '/c/big');
    const line = ['undo', '/big', '--yes', '-s', `${servers}/c`];
    assertRun(await runInProcess(line), 0, /create {2}\/big\/a[\s\S]*too large for one multi/);
    assert.deepEqual(await treeOf(client, '/c'), then);
    await deleteTree(client, '/c');
    assertRun(await runInProcess(line.with(1, '/')), 0, /created 5 znodes/);
    assert.deepEqual(await treeOf(client, '/c'), then);
  });

  test('history folds heartbeats, and filters by kind and author', async (t) => {
    const client = await session(t, servers, 'eve:pw');
    await client.create('/h');
    for (let i = 0; i < 6; i++) await client.setData('/h', String(i));
    assertRun(await run('history /h --fold'), 0, /last of 6 such changes[\s\S]*\+5[\s\S]*--unfold/);
    assert.equal((await run('history /h')).out.match(/^ +\+\d$/gm)?.length, 6);
    assertRun(await run('history /h --author eve'), 0, /created \/h +by digest:eve/);
    assertRun(await run('history /h --kind moves'), 2, /no such kind/);
    for (const [options, count] of [
      ['--json', 7],
      ['--json --fold', 2],
      ['--json --kind creates,acl', 1],
      ['--json --author 0x1', 0],
    ] as const) {
      assert.equal(
        (await run(`history /h ${options}`)).out.split('"kind":"row"').length - 1,
        count,
        options,
      );
    }
  });

  test('rows fit a terminal, and have no control characters', async (t) => {
    const client = await session(t, servers);
    await client.create('/t', `\u001b]0;title\u0007${'x'.repeat(300)}`);
    for (const width of [80, 120]) {
      for (const line of ['history /t', 'undo /t --dry-run']) {
        const { out } = await run(line, { columns: width });
        assert(!out.includes('\u001b') && out.split('\n').every((it) => it.length <= width), out);
      }
    }
    const lines = (await run('history /t --json')).out.split('\n').map((it) => JSON.parse(it));
    assert.deepEqual(
      lines.map(({ kind }) => kind),
      ['row', 'end'],
    );
  });

  test('bad input gets its cause', async (t) => {
    const client = await session(t, servers);
    await client.create('/kept');
    for (const [line, code, cause] of [
      ['undo /kept --yes --to 2999-01-01T00:00:00Z', 2, /in the future/],
      ['undo /kept --yes --to 0x7fff00000000', 1, /history ends with/],
      ['undo /kept --yes --to 2001-01-01T00:00:00Z', 1, /reaches back to/],
      ['get /kept --at 2001-01-01T12:00', 1, /at 2001-01-01 12:00:00: .*reaches back to/],
      ['history /kept --since soon', 2, /expected a zxid or a time/],
      ['history /typo', 1, /has no history/],
      ['undo /typo --yes', 1, /no change of it is visible to you/],
      ['undo /kept --row 0x1 --yes', 1, /shows you no row 0x1/],
      ['undo /zookeeper --yes', 2, /belongs to the server/],
      ['history /kept --from no-such-folder', 1, /does not exist/],
    ] as const) {
      const result = await run(line);
      assertRun(result, code, cause);
      assert.doesNotMatch(result.err, /unexpected error/);
    }
    assert.notEqual(await client.exists('/kept'), null);
  });
});

test('diff, tree and find read a subtree that was deleted since --at', async (t) => {
  const { okapi, client } = await startCli(t);
  await client.create('/app');
  const { stat } = await client.createWithStat('/app/a', 'old');
  await client.delete('/app/a');
  await client.delete('/app');
  const cases: readonly [command: string, lines: readonly string[]][] = [
    ['diff', ['- /app', '- /app/a', '    -old']],
    ['tree', ['/app', '└── a']],
    ['find', ['/app', '/app/a']],
  ];
  for (const [command, expected] of cases) {
    const { lines, err } = await okapi(`${command} /app --at ${hexText(stat.czxid)}`);
    assert.deepEqual(lines, expected, err);
  }
});
