/** `okapi bench` as a process, against Okapi and Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { KEYS, numberName, ROOT_DATA } from '../../../cli/bench/bench-paths.ts';
import { CASES } from '../../../cli/bench/cases.ts';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { inRepository } from '../../support/repository.ts';
import { SERVERS } from '../../support/servers.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import type { TestServer } from '../../support/test-server.ts';
import { until } from '../../support/until.ts';

const MAIN = inRepository('dist/cli/main.js');
/** The shortest run of a case. */
const SHORT = ['--seconds', '0.1', '--znodes', '2000'];

function start(args: readonly string[]) {
  const child = spawn(process.execPath, [MAIN, 'bench', ...args]);
  const result = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]).then(
    ([out, err, [status]]) => ({ out, err, status }),
  );
  return { child, result };
}

const run = (args: readonly string[]) => start(args).result;

for (const kind of SERVERS) {
  describe(`okapi bench against ${kind.name}`, { skip: kind.skip }, () => {
    let server: TestServer;
    let address: string;

    /** Checks that the server is as it was before a run. */
    const assertUnchanged = async (zk: OkapiClient, names: readonly string[] = []) => {
      assert.deepEqual([...(await zk.getChildren('/'))].sort(), [...names, 'zookeeper'].sort());
      // The client of this test, and the question itself.
      assert.match(await fourLetterWord(server.port, 'srvr', 30_000), /^Connections: 2$/m);
    };
    const withClient = async (use: (zk: OkapiClient) => Promise<void>) => {
      const zk = await connect(address);
      try {
        await use(zk);
      } finally {
        await zk.close();
      }
    };

    before(async () => {
      server = await kind.start({ config: { maxClientCnxns: '0' } });
      address = `127.0.0.1:${server.port}`;
    });
    after(async () => {
      await server?.stop();
    });

    test('the keys can have long data', async () => {
      const long = ['--case', 'get-1x1,set-1x1', '--data-bytes', '20000'];
      const { err, status } = await run([address, ...long, ...SHORT]);
      assert.equal(status, 0, err);
      await withClient(assertUnchanged);
    });

    test('the busiest thread of a local server is reported, but not that of another process', {
      skip: !existsSync('/proc/self/schedstat') && 'the kernel has no schedstat',
    }, async () => {
      const { out, err, status } = await run([
        ...[address, '--against', address, '--against-pid', `${process.pid}`, '--json'],
        ...['--case', 'get-16x32', '--seconds', '0.2', '--rounds', '2'],
      ]);
      assert.equal(status, 0, err);
      const [found, other] = JSON.parse(out.trim().split('\n')[1]!).servers;
      // A slow machine may answer nothing in so short a time, or end a thread of the JVM in it.
      if (found.busiestThread === null) {
        assert.match(found.threadsUnavailable, /no operation ended|a thread that ended/);
      } else {
        assert.ok(found.busiestThread.cpuMicrosPerOp > 0, out);
        for (const { id, name } of found.threads) assert.equal(name === 'main', id === server.pid);
      }
      assert.deepEqual([other.busiestThread, other.threads], [null, []]);
      assert.match(other.threadsUnavailable, /^process \d+ is not seen to listen on port/);
      assert.match(err, /get-16x32: the busiest thread of \S+ is unknown: process \d+ is not/);
    });

    test('the server checks --acl, which cannot prevent the deletion of the znodes', async () => {
      const args = [address, '--yes', '--case', 'get-1x1,bulk', ...SHORT, '--acl'];
      const own = await run([...args, 'auth', '--auth', 'digest:bob:secret']);
      assert.equal(own.status, 0, own.err);
      assert.match((await run([...args, 'ip:10.0.0.1:r'])).err, /replied NOAUTH/);
      assert.match((await run([...args, 'auth'])).err, /rejects --acl: .* add --auth/);
      await withClient(assertUnchanged);
    });

    test('the znodes of a run take the ACL of the root', async () => {
      await withClient(async (zk) => {
        const acl = [{ perms: 31, id: { scheme: 'ip', id: '127.0.0.1' } }];
        await zk.create('/team', null, { acl });
        const { child, result } = start([`${address}/team`, '--yes', '--case', 'get-1x1']);
        let key = '';
        await until(async () => {
          key = `/team/${(await zk.getChildren('/team'))[0]}/${KEYS}/${numberName(0)}`;
          return (await zk.exists(key)) !== null;
        });
        for (let it = key; it !== '/'; it = path.posix.dirname(it))
          assert.deepEqual((await zk.getACL(it)).acl, acl);
        child.kill('SIGINT');
        await result;
        await zk.delete('/team');
      });
    });

    test('every case runs and leaves nothing behind', async () => {
      const temp = await makeTempDir('bench');
      const svg = path.join(temp.path, 'x.svg');
      const { out, err, status } = await run([address, '--json', '--svg', svg, ...SHORT]);
      assert.equal(status, 0, err);
      const rows = out
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
      assert.deepEqual(
        rows.slice(1).map((row) => row.case),
        [...CASES.map(({ name }) => name), 'children: get'],
      );
      for (const row of rows.slice(1)) {
        const [{ p50Ms, rounds }] = row.servers;
        assert.ok(p50Ms > 0, JSON.stringify(row));
        assert.equal(rounds[0].unanswered, 0);
      }
      assert.match(await readFile(svg, 'utf8'), /^<svg /);
      await temp.remove();
      await withClient(assertUnchanged);
    });

    test('greedy and crowd have a row for each kind of client', async () => {
      const { out, err, status } = await run([address, '--case', 'greedy,crowd', ...SHORT]);
      assert.equal(status, 0, err);
      assert.deepEqual(out.match(/^(greedy|crowd)(: \w+)?/gm), [
        ...['greedy', 'greedy: get', 'greedy: set'],
        ...['crowd', 'crowd: get', 'crowd: set'],
      ]);
      await withClient(assertUnchanged);
    });

    test('clickhouse uses ordinary requests where the server has no others', async () => {
      const { out, err, status } = await run([address, '--case', 'clickhouse', ...SHORT]);
      assert.equal(status, 0, err);
      assert.match(out, /^clickhouse .*\n {2}requests: ZooKeeper's/m);
      await withClient(assertUnchanged);
    });

    test('--rate sends requests at fixed times, and --against compares two servers', async () => {
      const pids = ['--pid', `${server.pid}`, '--against-pid', `${server.pid}`];
      const { out, err, status } = await run([
        ...[address, '--against', address, '--rounds', '1', '--rate', '2000', '--json'],
        // Within a tenth of a second, there may be no event of a watch.
        ...['--seconds', '0.5', '--znodes', '2000'],
        ...(process.platform === 'linux' ? pids : []),
        ...['--case', 'get-1x1,set-16x32,bulk,watches,sessions'],
      ]);
      assert.equal(status, 0, err);
      const [, ...rows] = out
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line));
      assert.equal(rows.length, 5);
      for (const { case: name, servers, ratio } of rows) {
        assert.ok(ratio.p50Ms.median > 0, name);
        assert.equal(servers.length, 2);
        for (const { latenciesMicros } of servers.flatMap(({ rounds }: never) => rounds)) {
          const count = latenciesMicros.reduce((sum: number, [, more]: number[]) => sum + more!, 0);
          // Due in a tenth of a second, whatever the server does.
          if (name === 'get-1x1' || name === 'set-16x32') assert.ok(count >= 200, `${count}`);
        }
      }
      await withClient(assertUnchanged);
    });

    test('a server with data or other clients is loaded only with --yes', async () => {
      await withClient(async (zk) => {
        await zk.create('/app');
        const args = [address, '--case', 'get-1x1', ...SHORT];
        const refused = await run(args);
        assert.equal(refused.status, 1);
        assert.match(refused.err, /add --yes.*1 connection of other clients.*data: \/app/s);
        assert.equal(refused.out, '');
        assert.equal((await run([...args, '--yes'])).status, 0);
        const below = [`${address}/app`, ...args.slice(1), '--yes'];
        assert.equal((await run(below)).status, 0);
        assert.deepEqual(await zk.getChildren('/app'), []);
        await assertUnchanged(zk, ['app']);
        await zk.delete('/app');
      });
    });

    test('an interrupted run deletes its znodes', async () => {
      const { child, result } = start([
        address,
        '--yes',
        '--case',
        'create-16x32',
        '--seconds',
        '60',
      ]);
      await withClient(async (zk) => {
        const isCreating = async () => {
          const root = (await zk.getChildren('/')).find((name) => name.startsWith('okapi-bench-'));
          if (root === undefined) return false;
          return (await zk.getAllChildrenNumber(`/${root}`)) > 2000;
        };
        while (!(await isCreating())) assert.equal(child.exitCode, null);
        child.kill('SIGINT');
        assert.equal((await result).status, 130);
        await assertUnchanged(zk);
      });
    });

    test('a run deletes only what a killed one has left', async () => {
      await withClient(async (zk) => {
        await zk.create('/okapi-bench-00000001', Buffer.from(ROOT_DATA));
        await zk.create('/okapi-bench-00000001/keys');
        await zk.create('/okapi-bench-00000002', Buffer.from('of somebody else'));
      });
      const args = [address, '--case', 'get-1x1', ...SHORT];
      assert.match((await run(args)).err, /it has data: \/okapi-bench-00000002$/m);
      const { err, status } = await run([...args, '--yes']);
      assert.equal(status, 0, err);
      assert.match(err, /deleting \/okapi-bench-00000001 of an interrupted run/);
      await withClient(async (zk) => {
        await assertUnchanged(zk, ['okapi-bench-00000002']);
        await zk.delete('/okapi-bench-00000002');
      });
    });
  });

  test(`a case that needs more connections than ${kind.name} accepts is skipped`, {
    skip: kind.skip,
  }, async () => {
    const server = await kind.start({ config: { maxClientCnxns: '10' } });
    try {
      const address = `127.0.0.1:${server.port}`;
      const { out, err, status } = await run([address, '--case', 'get', ...SHORT]);
      assert.equal(status, 1);
      assert.match(err, /get-64x1: .* accepts fewer than the 64 connections .* maxClientCnxns=74/);
      assert.match(out, /^get-1x1 /m);
      assert.doesNotMatch(out, /^get-64x1 /m);
    } finally {
      await server.stop();
    }
  });

  test(`a run ends with the reason when ${kind.name} is killed`, { skip: kind.skip }, async () => {
    const server = await kind.start({ config: { maxClientCnxns: '0' } });
    try {
      const address = `127.0.0.1:${server.port}`;
      const { child, result } = start([address, '--yes', '--case', 'get-16x32', '--seconds', '20']);
      const connectionCount = async () => {
        const srvr = await fourLetterWord(server.port, 'srvr', 30_000);
        return Number(/^Connections: (\d+)$/m.exec(srvr)?.[1]);
      };
      while ((await connectionCount()) < 16) assert.equal(child.exitCode, null);
      await server.kill('SIGKILL');
      const { err, status } = await result;
      assert.equal(status, 1);
      assert.match(err, /okapi bench: .*connection.* (?:lost|refused)|closed a connection/);
      assert.match(err, /\/okapi-bench-[0-9a-f]{8} remains on 127/);
    } finally {
      await server.stop();
    }
  });
}
