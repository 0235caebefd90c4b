/** Cases of the commands that read znodes, which must hold for Okapi and Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { textWidth } from '../../../../../cli/output/fitted-table.ts';
import { CreateMode, connect, type OkapiClient, Permission } from '../../../../../client/index.ts';
import {
  type CaseServer,
  runInProcess,
  type StartedServer,
  withServer,
} from '../../../../support/in-process-cli.ts';
import { InProcessPort } from '../../../../support/in-process-port.ts';
import { needsPosix } from '../../../../support/platform.ts';

const HOSTILE = 'a\u001b]0;title\u0007\u001b[31m\u009b\u202e\rb';
const ODD_NAMES = ['$x', "it's", 'r\u202etl', 'two words', '設定'.repeat(12), '長'.repeat(60)];
const WIDE_COUNT = 6000;

/** Creates the znodes that the cases read. */
export async function fill(client: OkapiClient): Promise<void> {
  for (const root of ['/app', '/copy']) {
    await client.create(root);
    await client.create(`${root}/a`, '');
    await client.create(`${root}/a/config`, 'host=10.0.0.5\nport=1\n');
    await client.create(`${root}/a-b`, Buffer.from([0, 255]));
  }
  await client.create('/odd', HOSTILE);
  for (const name of ODD_NAMES) await client.create(`/odd/${name}`, name);
  await client.create('/mixed');
  await client.create('/mixed/lock', 'x'.repeat(2000), { mode: CreateMode.EPHEMERAL });
  await client.create('/mixed/closed', 'hush', {
    acl: [{ perms: Permission.ALL, id: { scheme: 'ip', id: '192.0.2.1' } }],
  });
  await client.create('/wide');
  // The list of these names is longer than 1 MiB.
  const names = Array.from({ length: WIDE_COUNT }, (_, i) => `/wide/${`${i}`.padStart(200, '0')}`);
  for (let i = 0; i < names.length; i += 2000) {
    await client.multi(
      names.slice(i, i + 2000).map((it) => ({ kind: 'create', path: it, data: 'v' })),
    );
  }
}

/** Registers the cases for one kind of server. */
export function readingCases(kind: CaseServer): void {
  describe(`reading commands against ${kind.name}`, { skip: kind.skip }, () => {
    let server: StartedServer;
    let client: OkapiClient;
    let address: string;
    const run = (line: string, columns?: number) =>
      runInProcess(withServer(line, address), { columns });
    const linesOf = async (line: string, columns?: number) => {
      const { exitCode, err, lines } = await run(line, columns);
      assert.deepEqual([exitCode, err], [0, ''], line);
      return lines;
    };
    before(async () => {
      server = await kind.start({});
      address = `127.0.0.1:${server.port}`;
      client = await connect({ servers: address });
      await fill(client);
    });
    after(async () => {
      await client?.close();
      await server?.stop();
    });

    test('each command prints plain lines into a pipe', async () => {
      const cases: readonly [line: string, expected: readonly string[]][] = [
        ['ls -R /app/', ['/app/a', '/app/a/config', '/app/a-b']],
        ['tree /app', ['/app', '├── a', '│   └── config', '└── a-b']],
        ['tree /app -L1 --data', ['/app', '├── a  (1 child)', '└── a-b  base64:AP8=']],
        ['cat /app/a/config', ['host=10.0.0.5', 'port=1']],
        ['find /app -name a*', ['/app', '/app/a', '/app/a-b']],
        ['find /app -iname C?N[E-G]IG --since 1h', ['/app/a/config']],
        ['find /app --until 2001-01-01', []],
        ['find /app --size +2', ['/app/a/config']],
        ['grep -n port /app /copy', ['/app/a/config:2:port=1', '/copy/a/config:2:port=1']],
        ['grep -rilwF HOST /app', ['/app/a/config']],
        ['du /app', ['21\t2\t/app/a', '2\t1\t/app/a-b', '23\t4\t/app']],
        ['du /app --top 1', ['21\t2\t/app/a', '23\t4\t/app']],
        ['du /wide -d 0', [`${WIDE_COUNT}\t${WIDE_COUNT + 1}\t/wide`]],
        ['diff /app /copy', []],
      ];
      for (const [line, expected] of cases) assert.deepEqual(await linesOf(line), expected, line);
      assert.match((await run('stat /app/a')).out, /^numChildren +1\nacl +world:anyone:cdrwa$/m);
      assert.equal((await linesOf('ls /wide')).length, WIDE_COUNT);
    });

    test('export keeps null, empty and binary data apart, and counts the znodes', async () => {
      const acl = [{ scheme: 'world', id: 'anyone', permissions: 'cdrwa' }];
      const rest = (sequence: number) => ({ acl, counters: { sequence, version: 0, aversion: 0 } });
      const isApache = kind.name.startsWith('Apache');
      const { exitCode, lines, err } = await run('export /app');
      assert.equal(exitCode, 0);
      assert.match(err, isApache ? /^the znodes were read one by one, .*$/ : /^$/);
      assert.deepEqual(
        lines.map((it) => JSON.parse(it)),
        [
          { format: 'okapi-export', version: 1, path: '/app' },
          { path: '/app', value: null, ...rest(2) },
          { path: '/app/a', value: { text: '' }, ...rest(1) },
          { path: '/app/a/config', value: { text: 'host=10.0.0.5\nport=1\n' }, ...rest(0) },
          { path: '/app/a-b', value: { base64: 'AP8=' }, ...rest(0) },
          {
            end: true,
            count: 4,
            denied: 0,
            ...(isApache && { kinds: false, consistent: false }),
          },
        ],
      );
    });

    test('a walk continues after a znode that may not be read, and says so', async () => {
      for (const line of ['export /mixed', 'grep x /mixed', 'diff /mixed /app']) {
        const { exitCode, out, err } = await run(line);
        assert.match(out, /\/mixed\/lock/, line);
        assert.match(
          err,
          /^cannot read \/mixed\/closed: .*\n(.* one by one.*\n)?the result is partial: 1 znode/,
          line,
        );
        assert.equal(exitCode, 1, line);
      }
      assert.deepEqual((await run('find /mixed --type ephemeral')).lines, ['/mixed/lock']);
    });

    test('bad input gets its cause and no output', async () => {
      const cases: readonly [line: string, exitCode: number, message: RegExp][] = [
        ...['ls -l', 'tree', 'stat', 'find', 'du', 'export', 'grep x', 'diff /app'].map(
          (it): [string, number, RegExp] => [`${it} /none`, 1, /\/none: the node does not exist/],
        ),
        ['export /mixed/closed', 1, /not permitted by the ACL/],
        ['grep nowhere /app', 1, /^$/],
        ['grep ( /app', 2, /the pattern \( is invalid/],
        ['find --size big', 2, /expected bytes/],
        ['find --since 2999-01-01', 2, /in the future/],
        ['diff /app', 2, /nothing to compare with/],
      ];
      for (const [line, expected, message] of cases) {
        const { exitCode, out, err } = await run(line);
        assert.match(err, message, line);
        assert.deepEqual([exitCode, out], [expected, ''], line);
      }
    });

    test('diff compares names, data and ACLs with another ensemble', async (t) => {
      const other = await InProcessPort.start();
      t.after(() => other.stop());
      const writer = await connect({ servers: `127.0.0.1:${other.port}` });
      await writer.create('/b');
      await writer.create('/b/a', null);
      await writer.create('/b/a/config', 'host=10.0.0.6\nport=1\n', {
        acl: [{ perms: Permission.READ, id: { scheme: 'world', id: 'anyone' } }],
      });
      await writer.create('/b/new', 'fresh');
      await writer.close();
      const { exitCode, lines } = await run(`diff /app 127.0.0.1:${other.port}/b`);
      assert.deepEqual(lines, [
        '~ /b/a',
        '    data: 0 B -> null',
        '~ /b/a/config',
        '    @@ -1,2 +1,2 @@',
        '    -host=10.0.0.5',
        '    +host=10.0.0.6',
        '     port=1',
        '    acl: world:anyone:cdrwa -> world:anyone:r',
        '- /app/a-b',
        '    binary data: 2 B -> null',
        '+ /b/new',
        '    +fresh',
      ]);
      assert.equal(exitCode, 1);
    });

    test('a terminal gets no control characters, and a pipe gets every byte', async () => {
      const lines = [
        'get',
        'ls',
        'ls -l',
        'tree --data',
        'find',
        'du',
        'grep .',
        'export',
        'diff /app',
      ];
      for (const line of lines) {
        const { out } = await run(`${line} /odd`, 80);
        assert.match(out, /\\u202e|\\xe2\\x80\\xae/, line);
        assert.doesNotMatch(out.replaceAll('\n', ''), /[\p{Cc}\u202e]/u, line);
      }
      assert.equal((await run('get /odd')).out, HOSTILE);
    });

    test('tables fit the terminal, also with wide characters', async () => {
      for (const columns of [80, 120]) {
        for (const line of [
          'ls -l /odd',
          'ls -lR /mixed',
          'stat /app',
          'grep x /mixed',
          'tree --data /mixed',
        ]) {
          const long = (await run(line, columns)).lines.filter((it) => textWidth(it) > columns);
          assert.deepEqual(
            long.filter((it) => !ODD_NAMES.includes(it)),
            [],
            line,
          );
        }
      }
    });

    test('the names that ls prints on a terminal can be pasted into a shell', {
      skip: needsPosix('bash'),
    }, async () => {
      const words = (await linesOf('ls /odd', 80)).map((name) => `/odd/${name}`);
      const { stdout } = await promisify(execFile)(
        'bash',
        ['--norc', '-c', `printf '%s\\n' ${words.join(' ')}`],
        { env: { PATH: process.env['PATH'], LC_ALL: 'C' } },
      );
      assert.equal(stdout, ODD_NAMES.map((name) => `/odd/${name}\n`).join(''));
    });
  });
}
