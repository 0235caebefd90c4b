/** Cases of the commands that write and watch znodes, for Okapi and Apache ZooKeeper. */

import assert from 'node:assert/strict';
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Context } from '../../../../../cli/command/context.ts';
import { ClientTree } from '../../../../../cli/connect/client-tree.ts';
import { parseAcl } from '../../../../../cli/data/node/acl-operand.ts';
import { CreateMode, connect, digestId, type OkapiClient } from '../../../../../client/index.ts';
import { ZkError } from '../../../../../client/zk-error.ts';
import { comparePaths } from '../../../../../history/files/path-filter.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../../protocol/permission.ts';
import type { NodeChange } from '../../../../../subtree/write/node-change.ts';
import { NodeWriter, writeNodes } from '../../../../../subtree/write/node-writer.ts';
import { EventQueue } from '../../../../support/event-queue.ts';
import {
  type CaseServer,
  type CliOptions,
  runInProcess,
  type StartedServer,
  withServer,
} from '../../../../support/in-process-cli.ts';
import { InProcessPort } from '../../../../support/in-process-port.ts';
import { IS_WINDOWS } from '../../../../support/platform.ts';
import { Random } from '../../../../support/random.ts';
import { TcpProxy } from '../../../../support/tcp-proxy.ts';
import { makeTempDir, type TempDir } from '../../../../support/temp-dir.ts';
import { contextOf, KeptOutput } from '../../../../support/tool-run.ts';
import { until } from '../../../../support/until.ts';

const BOB = ['--auth', 'digest:bob:pw'];
const BOB_ID = `digest:${digestId('bob', 'pw')}`;
const NAMES = [
  'a',
  'a b',
  'a-b',
  '-r',
  '"',
  '\\',
  "'$x",
  'é',
  '日本',
  '\u2028',
  '\u202e',
  '...',
  '*',
];
const ACLS = [
  'world:anyone:cdrwa',
  'world:anyone:r',
  `${BOB_ID}:cdrwa`,
  `${BOB_ID}:ra,ip:10.0.0.0/8:w`,
].map(parseAcl);

/** Returns the creates of a tree with hostile names and values, and ACLs that forbid children. */
function randomTree(top: string, random: Random): NodeChange[] {
  const paths = new Set([top]);
  while (paths.size < 40) paths.add(`${random.pick([...paths])}/${random.pick(NAMES)}`);
  const texts = [
    '',
    'null',
    '\ufeffa\r\n',
    '\0\x1b[2J\u0085',
    '\ufffd🦓',
    '{"n":9007199254740993}',
  ];
  const values = [
    null,
    random.bytes(9),
    random.bytes(90_000),
    ...texts.map((it) => Buffer.from(it)),
  ];
  return [...paths].sort(comparePaths).map((path) => ({
    kind: 'create',
    path,
    data: random.pick(values),
    acl: random.pick(ACLS),
    counters: {
      sequence: random.pick([0, 0, 12]),
      version: random.pick([0, 0, 1, 3]),
      aversion: random.pick([0, 0, 0, 3]),
    },
  }));
}

function create(path: string, acl = OPEN_ACL_UNSAFE, data: Buffer | null = null): NodeChange {
  return { kind: 'create', path, data, acl };
}

async function contentOf(client: OkapiClient, path: string): Promise<unknown> {
  const names = [...(await client.getChildren(path))].sort();
  return {
    data: (await client.getData(path)).data?.toString('base64') ?? null,
    acl: (await client.getACL(path)).acl,
    names,
    children: await Promise.all(names.map((name) => contentOf(client, `${path}/${name}`))),
  };
}

/** Returns the next sequential number, the version and the aversion. It takes that number. */
async function numbersOf(client: OkapiClient, path: string): Promise<number[]> {
  const child = await client.create(`${path}/`, null, { mode: CreateMode.PERSISTENT_SEQUENTIAL });
  await client.delete(child);
  const { version, aversion } = (await client.exists(path))!;
  return [Number(child.slice(-10)), version, aversion];
}

/** Output whose lines a test can await. */
class LiveOutput extends KeptOutput {
  readonly queue = new EventQueue<string>();

  override line(text: string): void {
    this.queue.push(text);
  }

  override error(text: string): void {
    this.queue.push(text);
  }
}

/** Registers the cases for one kind of server. The other end of a copy is always Okapi. */
export function writingCases(kind: CaseServer): void {
  describe(`writing commands against ${kind.name}`, { skip: kind.skip }, () => {
    let server: StartedServer;
    let address: string;
    let client: OkapiClient;
    let other: InProcessPort;
    let otherClient: OkapiClient;
    let folder: TempDir;
    const run = (line: readonly string[], changed: CliOptions = {}) =>
      runInProcess(withServer(line, address), changed);
    const succeed = async (line: readonly string[], changed: CliOptions = {}) => {
      const result = await run(line, changed);
      assert.equal(result.exitCode, 0, `${line.join(' ')}: ${result.err}`);
      return result;
    };
    const fail = async (line: readonly string[], message: RegExp, changed: CliOptions = {}) => {
      const result = await run(line, changed);
      assert.match(result.err, message);
      assert.notEqual(result.exitCode, 0);
      return result;
    };
    const textOf = async (path: string) => (await client.getData(path)).data?.toString('latin1');
    /** Returns a context that calls `hook` around a method of the command's clients. */
    const intercept = (
      method: 'multi' | 'exists' | 'getData' | 'setACL',
      hook: (call: () => Promise<unknown>) => Promise<unknown>,
    ): Partial<Context> => ({
      openTarget: async (args, options) => {
        const context = contextOf(new KeptOutput());
        after(() => context.close());
        const target = await context.openTarget(args, options);
        const connect = async () => {
          const session = await target.connect();
          const original = session[method].bind(session) as (...all: unknown[]) => Promise<unknown>;
          return Object.assign(session, {
            [method]: (...all: unknown[]) => hook(() => original(...all)),
          });
        };
        return { ...target, connect };
      },
    });

    before(async () => {
      folder = await makeTempDir();
      other = await InProcessPort.start({ config: { extendedTypesEnabled: 'true' } });
      otherClient = await connect(other.address);
      await otherClient.addAuth('digest', 'bob:pw');
      server = await kind.start({ config: { enforceQuota: 'true' } });
      address = `127.0.0.1:${server.port}`;
      client = await connect({ servers: address });
      await client.addAuth('digest', 'bob:pw');
    });
    after(async () => {
      await client?.close();
      await server?.stop();
      await otherClient?.close();
      await other?.stop();
      await folder?.remove();
    });

    test('create, get, set, ls and delete work on znodes', async () => {
      const printed = async (line: string, input = '') =>
        String((await succeed(line.split(' '), { input })).bytes);
      assert.equal(await printed('create /a/b/c one --parents'), '/a/b/c\n');
      assert.equal(await printed('get /a/b/c'), 'one');
      assert.equal(await printed('set /a/b/c -', 'two'), '');
      assert.equal(await printed('get /a/b/c'), 'two');
      assert.equal(await printed('create /a/item- --sequential'), '/a/item-0000000001\n');
      assert.equal(await printed('ls /a'), 'b\nitem-0000000001\n');
      assert.equal(await printed('ls /a --recursive'), '/a/b\n/a/b/c\n/a/item-0000000001\n');
      assert.match(await printed('ls /a/b --long'), /^c +3 B {2}version 1 {2}children 0 /);
      assert.equal(await printed('delete /a --recursive'), '');
      assert.equal(await printed('ls'), 'zookeeper\n');
    });

    test('delete reports only the path, spares / and /zookeeper, and removes a quota', async () => {
      await succeed(['create', '/zookeeper/quota/gone/a/b', '--parents']);
      await fail(['rm', '-r', '/zookeeper/quota/gone'], /belongs to the server/);
      for (const path of ['/', '/zookeeper']) {
        assert.equal((await fail(['delete', '-r', path], /cannot be deleted/)).exitCode, 2);
      }
      for (const words of [['/zookeeper/quota/gone/a/b'], ['/zookeeper/quota/gone', '-r']]) {
        const { bytes } = await succeed(['delete', ...words, '--json']);
        assert.deepEqual(JSON.parse(String(bytes)), { path: words[0] });
        assert.equal(await client.exists(words[0]!), null);
      }
    });

    test('a command prints the path and exits with 1 when the server returns an error', async () => {
      await succeed(['create', '/parent/child', '--parents']);
      for (const [line, message] of [
        ['get /none', /getData \/none: the node does not exist/],
        ['create /zookeeper', /\/zookeeper: the node already exists/],
        ['set /parent x --version 9', /\/parent: the node has another version/],
        ['delete /parent', /\/parent: the node has children/],
      ] as const) {
        assert.equal((await fail(line.split(' '), message)).exitCode, 1, line);
      }
    });

    test('export with import, and cp to another ensemble, keep every name, byte and ACL', async () => {
      for (const seed of [1, 2, 3]) {
        const top = `/seed${seed}`;
        await writeNodes(ClientTree.of(client), randomTree(top, new Random(seed)), {
          maxBytes: 100_000,
        });
        const content = await contentOf(client, top);
        const file = join(folder.path, 'export.jsonl');
        const { out } = await succeed(['export', top, ...BOB]);
        assert.doesNotMatch(out, /[^ -~\n]/);
        await writeFile(
          file,
          `\ufeff${out.replaceAll('\n', '\r\n')}`,
          seed === 1 ? 'utf8' : 'utf16le',
        );
        await succeed(['import', file, `${top}-in/x`, '--dry-run', ...BOB]);
        assert.equal(await client.exists(`${top}-in`), null);
        await succeed(['import', file, `${top}-in/x`, ...BOB]);
        assert.deepEqual(await contentOf(client, `${top}-in/x`), content, `seed ${seed}`);
        assert.match((await succeed(['import', file, ...BOB])).out, /0 created, 40 unchanged$/);
        await succeed(['cp', '-r', top, `${other.address}${top}`, ...BOB, '--same-login']);
        assert.deepEqual(await contentOf(otherClient, top), content, `seed ${seed}`);
        for (const copy of [`${top}-in/x`, `${other.address}${top}`])
          await succeed(['diff', '--counters', top, copy, ...BOB, '--same-login']);
      }
    });

    test('cp, mv and import keep counters, and diff reports those that are lower', async () => {
      await client.create('/n');
      for (let i = 0; i < 7; i++) await numbersOf(client, '/n');
      for (let i = 0; i < 3; i++) await client.setData('/n', null);
      for (let i = 0; i < 2; i++) await client.setACL('/n', OPEN_ACL_UNSAFE);
      const file = join(folder.path, 'n.jsonl');
      await writeFile(file, (await succeed(['export', '/n'])).out);
      await client.create('/n-bare');
      assert.match(
        (await fail(['diff', '--counters', '/n', '/n-bare'], /^$/)).out,
        /children is lower: 7 -> 0\n.*3 -> 0\n.*2 -> 0$/,
      );
      await succeed(['diff', '--counters', '/n-bare', '/n']);
      const plain = await succeed(['diff', '/n', '/n-bare']);
      assert.equal(plain.out, '');
      assert.match(plain.err, /^warning: .* lower counter .* 1 znode; .* --counters$/);
      for (const line of ['cp /n /n-cp', 'cp /n /n-bare', 'import FILE /n-in', 'mv /n /n-mv']) {
        await succeed(line.split(' ').map((word) => (word === 'FILE' ? file : word)));
        assert.deepEqual(await numbersOf(client, line.split(' ').at(-1)!), [7, 3, 2], line);
      }
    });

    test('high counters jump, or stop a copy before it writes', async () => {
      const top = '/high';
      const counters = { sequence: 2_100_000_000, version: -100_000_000, aversion: 70_000 };
      const longest = Buffer.alloc(0xfffff - 60);
      await writeNodes(ClientTree.of(otherClient), [
        create(top),
        { kind: 'create', path: `${top}/a`, data: longest, acl: OPEN_ACL_UNSAFE, counters },
      ]);
      const line = ['cp', '-r', `${other.address}${top}`, top];
      if (kind.name !== 'Okapi') {
        await fail(line, /counters of 1 znode.*\n {2}\/high\/a\n--without-counters/);
        assert.equal(await client.exists(top), null);
        line.push('--without-counters');
      }
      await succeed(line);
      assert.deepEqual(
        await numbersOf(client, `${top}/a`),
        kind.name === 'Okapi' ? Object.values(counters) : [0, 0, 0],
      );
      assert.equal((await client.exists(`${top}/a`))?.dataLength, longest.length);
    });

    test('a counter near the end of its range stops an import before it writes', async () => {
      const ends = { sequence: 2 ** 31 - 1, version: -2, aversion: -1 };
      for (const [name, end] of Object.entries(ends)) {
        const top = `/end-${name}`;
        const counters = { sequence: 3, version: 3, aversion: 3, [name]: end };
        const acl = [{ scheme: 'world', id: 'anyone', permissions: 'cdrwa' }];
        const lines = [
          { format: 'okapi-export', version: 1, path: top },
          { path: top, value: null, acl, counters },
          { end: true, count: 1, denied: 0 },
        ];
        const file = join(folder.path, 'end.jsonl');
        await writeFile(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
        await fail(['import', file, top], /counters of 1 znode.*\n.*\n--without-counters/);
        assert.equal(await client.exists(top), null);
        await succeed(['import', file, top, '--without-counters']);
        assert.deepEqual(await numbersOf(client, top), Object.values({ ...counters, [name]: 0 }));
      }
    });

    if (kind.name === 'Okapi')
      test('a counter near the end of its range is counted up over a short distance', async () => {
        const [path, file] = ['/last', join(folder.path, 'last.jsonl')];
        const acl = [{ scheme: 'world', id: 'anyone', permissions: 'cdrwa' }];
        for (const more of [0, 5]) {
          const counters = { sequence: 2.1e9 + more, version: (4.2e9 + more) | 0, aversion: more };
          const lines = [
            { format: 'okapi-export', version: 1, path },
            { path, value: null, acl, counters },
            { end: true, count: 1, denied: 0 },
          ];
          await writeFile(file, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
          await succeed(['import', file, path, '--overwrite']);
          assert.deepEqual(await numbersOf(client, path), Object.values(counters));
        }
      });

    test('a copy that is interrupted at any write has all counters after its repetition', async () => {
      const counters = { sequence: 4, version: 2, aversion: 2 };
      const paths = ['/cut', '/cut/a', '/cut/a/b', '/cut/c'];
      const data = Buffer.from('x');
      await writeNodes(
        ClientTree.of(client),
        paths.map((path, at) => ({ kind: 'create', path, data, acl: ACLS[3 - at]!, counters })),
      );
      for (const method of ['multi', 'setACL'] as const) {
        const line = ['cp', '-r', '/cut', `/cut-${method}`, '--max-bytes', '600', ...BOB];
        let count = 0;
        const lost = new ZkError({ code: ErrorCode.CONNECTIONLOSS, path: null, operation: method });
        const cut = intercept(method, (call) => call().then(() => Promise.reject(lost)));
        for (let last = await run(line, cut); last.exitCode !== 0; last = await run(line, cut)) {
          assert(/run the command again/.test(last.err) && ++count < 50, last.err);
        }
        assert(count > 1);
        await succeed(['diff', '--counters', '/cut', `/cut-${method}`, ...BOB]);
      }
    });

    test('containers and TTLs keep their kind, or stop a copy to a server without TTLs', async () => {
      const top = '/kinds';
      await otherClient.create(top, null, { mode: CreateMode.CONTAINER });
      await otherClient.create(`${top}/t`, null, {
        mode: CreateMode.PERSISTENT_WITH_TTL,
        ttlMs: 9e6,
      });
      const there = ['-s', other.address];
      const file = join(folder.path, 'kinds.jsonl');
      await succeed(['mv', top, `${top}-mv`, ...there]);
      await writeFile(file, (await succeed(['export', `${top}-mv`, ...there])).out);
      await succeed(['import', file, top, ...there]);
      assert.deepEqual(await otherClient.getLifetimes([top, `${top}/t`]), [
        { kind: 'container' },
        { kind: 'ttl', ttlMs: 9e6 },
      ]);
      await fail(['import', file, top], /it has a TTL.*--persistent\n.*\/t\nNothing was changed/);
      await succeed(['import', file, top, '--persistent']);
    });

    test('an export of 0.2.0 continues after its children, and /keeper is left out', async () => {
      const acl = [{ scheme: 'world', id: 'anyone', permissions: 'cdrwa' }];
      const paths = [
        '/',
        '/keeper',
        '/keeper/feature_flags',
        '/q',
        '/q/1767225600',
        '/q/log-0000000041',
      ];
      const lines = [
        { format: 'okapi-export', version: 1, path: '/' },
        ...paths.map((path) => ({ path, value: null, acl })),
        { end: true, count: paths.length, denied: 0 },
      ];
      const file = join(folder.path, 'old.jsonl');
      await writeFile(file, lines.map((it) => JSON.stringify(it)).join('\n'));
      const { err } = await succeed(['import', file, '/old']);
      assert.match(err, /skipping 2 znodes: \/keeper[\s\S]*the file lacks counters/);
      assert.deepEqual(await client.getChildren('/old'), ['q']);
      assert.deepEqual(await numbersOf(client, '/old/q'), [42, 0, 0]);
    });

    test('import changes nothing if the file is cut off or a znode differs', async () => {
      await writeNodes(
        ClientTree.of(client),
        ['/i', '/i/a', '/i/b'].map((path) => create(path)),
      );
      const { out } = await succeed(['export', '/i']);
      const file = join(folder.path, 'i.jsonl');
      await client.delete('/i/a');
      await client.setData('/i/b', '');
      await client.setACL('/i/b', ACLS[2]!);
      await writeFile(file, out.slice(0, out.lastIndexOf('{"end"')));
      await fail(['import', file], /i\.jsonl:4: the file is cut off/);
      await writeFile(file, out);
      await fail(['import', file, ...BOB], /--overwrite.*\n {2}\/i\/b\nNothing was changed/);
      assert.equal(await client.exists('/i/a'), null);
      await succeed(['import', file, '--skip-existing', ...BOB]);
      assert.equal(await textOf('/i/b'), '');
      const imported = await succeed(['import', '--overwrite', ...BOB], { input: out });
      assert.equal(imported.out, 'imported /i: 0 created, 1 overwritten, 2 unchanged');
      const restored = { ...((await contentOf(client, '/i/a')) as object), acl: ACLS[2]! };
      assert.deepEqual(await contentOf(client, '/i/b'), restored);
    });

    test('an unfinished copy shows no protected data, and its repetition sets the final ACL', async () => {
      const acl = ACLS[3]!;
      const secret = Buffer.from('secret');
      await writeNodes(ClientTree.of(client), [create('/whole', acl, secret), create('/whole/a')]);
      const anonymous = await connect({ servers: address });
      const tree = ClientTree.of(client);
      await tree.write(async (session) => {
        const writer = new NodeWriter(tree, session, { maxBytes: 1 });
        await writer.add(create('/half', acl, secret));
        await writer.add(create('/half/a'));
      });
      await assert.rejects(anonymous.getData('/half'), { name: 'NOAUTH' });
      await assert.rejects(anonymous.setACL('/half', OPEN_ACL_UNSAFE), { name: 'NOAUTH' });
      await anonymous.close();
      await succeed(['cp', '-r', '/whole', '/half', ...BOB]);
      assert.deepEqual(await contentOf(client, '/half'), await contentOf(client, '/whole'));
    });

    test('create -p works without a login where the ACL forbids children', async () => {
      await succeed(['create', '-p', '/closed/a/b', 'x', '--acl', 'world:anyone:r']);
      await succeed(['create', '-p', '/sealed/a/b']);
      await succeed(['acl', '-R', '/sealed', '--set', 'world:anyone:da']);
      assert.equal((await succeed(['acl', '/sealed/a/b'])).out, 'world:anyone:da');
      const { out } = await succeed(['acl', '-R', '/closed']);
      assert.equal(
        out,
        ['/closed', '/closed/a', '/closed/a/b'].map((it) => `${it} world:anyone:r`).join('\n'),
      );
    });

    test('cp names masked hashes and ephemerals, and logs in to each side separately', async () => {
      await writeNodes(ClientTree.of(client), [
        create('/m'),
        create('/m/a', parseAcl(`${BOB_ID}:cdrwa,world:anyone:r`)),
      ]);
      await client.create('/m/lock', null, { mode: CreateMode.EPHEMERAL });
      await fail(['cp', '-r', '/m', '/m2'], /masked hash.*\n {2}\/m\/a\n/);
      await fail(['mv', '/m', '/m2', ...BOB], /ephemeral.*\n {2}\/m\/lock\n/);
      assert.equal(await client.exists('/m2'), null);
      await otherClient.create('/eve', null, {
        acl: [{ perms: 31, id: { scheme: 'digest', id: digestId('eve', 'x') } }],
      });
      const line = ['cp', '-r', '/m', `${other.address}/eve/`, ...BOB];
      await fail(line, /not permitted by the ACL/);
      const { err } = await succeed([...line, '--to-auth', 'digest:eve:x']);
      assert.match(err, /skipping 1 znode: ephemeral.*\n {2}\/m\/lock/);
      const listed = await succeed(['ls', '/eve/m', '-s', other.address, '--auth', 'digest:eve:x']);
      assert.equal(listed.out, 'a');
    });

    test('another ensemble gets the password of the source only if the user says so', async () => {
      const top = '/login';
      await client.create(top);
      await otherClient.create(top, null, { acl: ACLS[2]! });
      const diff = ['diff', '--counters', top, `${other.address}${top}`, '--ignore-acl', ...BOB];
      await fail(diff, /without a login; --same-login/);
      await succeed([...diff, '--same-login']);
      const line = ['cp', top, `${other.address}${top}/a`];
      await fail(
        [...line, ...BOB],
        /without a login.*--same-login.*\n(warning: .*\n)?.*not permitted/,
      );
      const [withAuth, empty] = [join(folder.path, 'auth.cfg'), join(folder.path, 'empty.cfg')];
      await writeFile(join(folder.path, 'auth'), 'digest:bob:pw');
      await writeFile(withAuth, 'okapi.authFile=auth');
      await writeFile(empty, '');
      await fail([...line, '--client-configuration', withAuth], /not permitted/);
      process.env['OKAPI_AUTH'] = 'digest:bob:pw';
      try {
        await fail(line, /not permitted/);
        await fail([...line, '--to-client-configuration', empty], /not permitted/);
      } finally {
        delete process.env['OKAPI_AUTH'];
      }
      await succeed([...line, ...BOB, '--same-login']);
      await succeed([...line, '--to-client-configuration', withAuth, '--overwrite']);
      await client.setACL(top, ACLS[2]!);
      await succeed(['cp', top, `${address}${top}/a`, ...BOB]);
    });

    test('mv recognizes an overlap that lies above a chroot', async () => {
      for (const path of ['/o', '/o/a', '/o/a/x']) await client.create(path);
      await fail(['mv', '/o', '/y', '--to-server', `${address}/o/a`], /into itself/);
      await fail(['mv', '/x', `${address}/o`, '-s', `${address}/o/a`, '--overwrite'], /ancestor/);
      assert.deepEqual(await client.getChildren('/o/a'), ['x']);
    });

    test('cp never joins the data of a znode with the ACL of its predecessor', async () => {
      await client.create('/j');
      let replacing: Promise<unknown> | null = null;
      const replace = intercept('getData', async (call) => {
        const create = { kind: 'create', path: '/j', data: 'secret', acl: ACLS[2]! } as const;
        replacing ??= client.multi([{ kind: 'delete', path: '/j' }, create]);
        await replacing;
        return await call();
      });
      // The second pass is the one whose reads are written.
      let passes = 0;
      const progress = {
        begin: () => {
          replacing = ++passes === 1 ? Promise.resolve() : null;
        },
        advance: () => {},
        end: () => {},
      };
      await succeed(['cp', '/j', '/j2', ...BOB], { ...replace, progress });
      assert.equal(await textOf('/j2'), 'secret');
      assert.deepEqual(await contentOf(client, '/j2'), await contentOf(client, '/j'));
    });

    test('mv is one transaction, and refuses itself under any address', async () => {
      await writeNodes(
        ClientTree.of(client),
        ['/v', '/v/a', '/v/a/b'].map((path) => create(path)),
      );
      for (const to of ['/v', '/v/a/x', `${address}/v`, `${address}/v/x`]) {
        await fail(['mv', '/v', to, '--overwrite'], /into itself/);
      }
      await fail(['mv', '/v/a', '/', '--to-server', `${address}/v`, '--overwrite'], /into itself/);
      await fail(['mv', '/v/a', `${address}/v`, '--overwrite'], /onto its ancestor/);
      await fail(['cp', '-r', '/', `${address}/v/all`], /into itself/);
      await succeed(['mv', '/v/a', '/w']);
      assert.deepEqual((await client.exists('/w/b'))?.czxid, (await client.exists('/v'))?.pzxid);
      assert.deepEqual(await client.getChildren('/v'), []);
    });

    test('mv to another ensemble deletes nothing if a znode was replaced during the copy', async () => {
      await writeNodes(
        ClientTree.of(client),
        ['/x', '/x/a', '/x/b'].map((path) => create(path)),
      );
      const line = ['mv', '/x', `${other.address}/x`];
      const replace = intercept('multi', async (call) => {
        await client.transaction().delete('/x/a').create('/x/a', 'new').commit();
        return await call();
      });
      await fail(line, /\/x\/a: it has changed meanwhile.*\n.*still has 3 znodes/, replace);
      await succeed([...line, '--overwrite']);
      assert.equal((await otherClient.getData(`/x/a`)).data?.toString(), 'new');
      assert.equal(await client.exists('/x'), null);
    });

    test('mv says that its copy has a znode which a client has taken meanwhile', async () => {
      await writeNodes(ClientTree.of(client), [create('/jobs'), create('/jobs/a')]);
      let count = 0;
      const take = intercept('multi', async (call) => {
        if (++count === 2) await client.delete('/jobs/a');
        return await call();
      });
      const line = ['mv', '/jobs', `${other.address}/jobs`];
      await fail(line, /\/jobs\/a.*\n.*deleted from the source meanwhile stays in the copy/, take);
    });

    test('cp puts no children below a znode whose counters it cannot read', async () => {
      const dropBox = create('/box', parseAcl('world:anyone:cdw'));
      await writeNodes(ClientTree.of(client), [dropBox, create('/mail'), create('/mail/a')]);
      const line = ['cp', '-r', '/mail', '/box', '--acl', 'world:anyone:cdrwa'];
      await fail(line, /cannot keep the counters.*\n {2}\/box\n[\s\S]*Nothing was changed/);
      await succeed([...line, '--without-counters', '--partial']);
      await fail(line, /may not be read[\s\S]*--partial accepts that/);
      await succeed([...line, '--skip-existing']);
    });

    test('rm -r counts and asks, and tolerates znodes that others delete meanwhile', async () => {
      const children = Array.from({ length: 1500 }, (_, at) => create(`/r/${at}`));
      await writeNodes(ClientTree.of(client), [create('/r'), ...children]);
      await fail(['rm', '/r'], /has children; rm -r/);
      await fail(['rm', '-r', '/r'], /nothing was changed/, { canAsk: () => true });
      const confirm = async (question: string) => {
        assert.equal(question, 'Delete 1,501 znodes in /r?');
        await client.delete('/r/0');
        return true;
      };
      const { out, err } = await succeed(['rm', '-r', '/r'], { canAsk: () => true, confirm });
      assert.match(err, kind.name === 'Okapi' ? /interruption: okapi undo \/r --to 0x/ : /^$/);
      const undo =
        kind.name === 'Okapi'
          ? `\nto undo: okapi undo /r --to N --until N --deleted-by N -s ${address}`
          : '';
      assert.equal(out.replace(/0x\w+/g, 'N'), `deleted 1,500 znodes in /r${undo}`);
      await succeed(['rm', '-rf', '/r']);
    });

    test('an unfinished rm -r offers no undo of an older change of its top', async () => {
      const children = Array.from({ length: 1500 }, (_, at) => create(`/p/${at}`));
      await writeNodes(ClientTree.of(client), [create('/p'), ...children]);
      await client.setData('/p', 'stays');
      const confirm = async () => (await client.create('/p/new')) !== '';
      const { out } = await fail(['rm', '-r', '/p'], /not counted/, {
        canAsk: () => true,
        confirm,
      });
      if (kind.name !== 'Okapi') return;
      await succeed([.../to undo: okapi (.*)/.exec(out)![1]!.split(' '), '--yes']);
      assert.equal(await textOf('/p'), 'stays');
      assert.equal((await client.getChildren('/p')).length, children.length + 1);
    });

    test('rm -r / needs consent, and spares /zookeeper', async () => {
      const empty = await InProcessPort.start({});
      after(() => empty.stop());
      const servers = ['-s', `127.0.0.1:${empty.port}`];
      await succeed(['create', '-p', '/zookeeper2/a', ...servers]);
      await fail(['rm', '-rf', '/', ...servers], /add --yes/);
      await fail(['rm', '-r', '/zookeeper/quota', ...servers], /belongs to the server/);
      await succeed(['rm', '-r', '/', '--yes', ...servers]);
      assert.equal(
        (await succeed(['ls', '-R', '/', ...servers])).out,
        '/zookeeper\n/zookeeper/config\n/zookeeper/quota',
      );
    });

    test('subtrees are copied and deleted on a server with a small jute.maxbuffer', {
      skip: kind.name !== 'Okapi',
    }, async () => {
      const small = await InProcessPort.start({ config: { 'jute.maxbuffer': '4096' } });
      after(() => small.stop());
      const there = `127.0.0.1:${small.port}`;
      const children = Array.from({ length: 300 }, (_, at) => create(`/small/${at}`));
      await writeNodes(ClientTree.of(client), [create('/small'), ...children]);
      await fail(['cp', '-r', '/small', `${there}/small`], /--max-bytes/);
      await succeed(['cp', '-r', '/small', `${there}/small`, '--max-bytes', '4000']);
      await succeed(['delete', '--recursive', '/small', '-s', there]);
      assert.equal((await succeed(['ls', '/', '-s', there])).out, 'zookeeper');
    });

    test('edit keeps untouched bytes, and keeps the text after a conflict', async () => {
      const editor = (command: string) => ({
        environmentVariable: (name: string) => (name === 'EDITOR' ? command : undefined),
      });
      const append = editor(
        `"${process.execPath}" -e "fs.appendFileSync(process.argv[1], ' x\\n')"`,
      );
      await client.create('/e', Buffer.from('\xff\r\na', 'latin1'));
      await succeed(['edit', '/e'], append);
      assert.equal(await textOf('/e'), '\xff\r\na x');
      assert.equal(
        (await succeed(['edit', '/e'], editor(`"${process.execPath}" -e 0`))).out,
        '/e is unchanged',
      );
      await fail(
        ['edit', '/e'],
        /exit code 1/,
        editor(`"${process.execPath}" -e process.exitCode=1`),
      );
      await client.setData('/e', gzipSync('packed'));
      await succeed(['edit', '/e'], append);
      assert.equal(String(gunzipSync((await client.getData('/e')).data!)), 'packed x');
      assert.equal((await succeed(['grep', 'ked x', '/e'])).out, '/e:packed x');
      await client.setData('/e', gzipSync('packed').subarray(0, -4));
      await fail(['grep', 'ked', '/e'], /cannot search \/e: its gzip is damaged/);
      const conflicts = {
        changed: () => client.setData('/e', 'theirs'),
        replaced: () => client.transaction().delete('/e').create('/e', 'theirs').commit(),
      };
      for (const [what, change] of Object.entries(conflicts)) {
        await client.transaction().delete('/e').create('/e', 'mine').commit();
        const meanwhile = intercept('getData', (call) => call().finally(change));
        const { err } = await fail(['edit', '/e'], new RegExp(`has ${what} it`), {
          ...append,
          ...meanwhile,
        });
        const file = /your text is in (.*)/.exec(err)![1]!;
        assert.equal(await readFile(file, 'utf8'), 'mine x');
        if (!IS_WINDOWS) assert.equal((await stat(dirname(file))).mode & 0o077, 0);
        assert.equal(await textOf('/e'), 'theirs');
        await rm(dirname(file), { recursive: true });
      }
    });

    test('watch prints the events of a subtree, and a gap after a lost connection', async () => {
      const proxy = await TcpProxy.start(server);
      after(() => proxy.stop());
      const out = new LiveOutput();
      const running = succeed(['watch', '-r', '/t', '--data', '-n', '3', '-s', proxy.address], {
        out,
      });
      assert.equal(await out.queue.next(), 'watching /t, which does not exist yet');
      await writeNodes(ClientTree.of(client), [
        create('/t'),
        create('/t/a', OPEN_ACL_UNSAFE, Buffer.from('1')),
      ]);
      assert.match(await out.queue.next(), / created +\/t {2}null$/);
      assert.match(await out.queue.next(), / created +\/t\/a {2}"1"$/);
      proxy.cut();
      assert.match(await out.queue.next(), /the connection is lost/);
      assert.match(await out.queue.next(), / gap +events since .* may be missing/);
      await client.delete('/t/a');
      assert.match(await out.queue.next(), / deleted +\/t\/a$/);
      await running;
    });

    test('a gap of watch begins before the events that a silent connection has lost', async () => {
      const proxy = await TcpProxy.start(server);
      after(() => proxy.stop());
      const out = new LiveOutput();
      const running = succeed(['watch', '/silent', '--json', '-n', '1', '-s', proxy.address], {
        out,
      });
      assert.match(await out.queue.next(), /^watching/);
      proxy.stall();
      const silentMs = Date.now();
      await client.create('/silent');
      await until(() => Date.now() > silentMs + 1, 'the clock advances');
      proxy.cut();
      proxy.resume();
      assert.match(await out.queue.next(), /the connection is lost/);
      const { since } = JSON.parse(await out.queue.next());
      await client.delete('/silent');
      await running;
      assert.ok(Date.parse(since) <= silentMs, since);
    });

    test('wait ends at its condition, or fails at the timeout', async () => {
      await fail(['wait', '/u', '--timeout', '0'], /timeout after 0: \/u does not exist/);
      await fail(['wait', '/u', '--timeout', '50ms'], /timeout after 50ms/);
      await fail(['wait', '/u', '--timeout', 'soon'], /expected a duration/);
      const changes = {
        exists: () => client.create('/u'),
        changed: () => client.setData('/u', 'x'),
        gone: () => client.delete('/u'),
      };
      for (const [condition, change] of Object.entries(changes)) {
        let changing: Promise<unknown> | null = null;
        const afterLook = intercept('exists', (call) =>
          call().finally(() => {
            changing ??= change();
          }),
        );
        await succeed(['wait', '/u', `--${condition}`], afterLook);
        await changing;
      }
    });

    test('quota writes the znodes that zkCli writes', async () => {
      await succeed(['create', '-p', '/q/a/b', '123']);
      await succeed(['quota', 'set', '/q/a', '-n', '5']);
      const { err } = await succeed(['quota', 'set', '/q/a', '--hard-bytes', '1KiB']);
      const isOkapi = (await client.getFeatures()).hasLifetimes;
      assert.match(err, isOkapi ? /^$/ : /may not be enforced: the setting of \S+ is unknown/);
      const limits = '/zookeeper/quota/q/a/zookeeper_limits';
      assert.equal(await textOf(limits), 'count=5,bytes=-1=;byteHardLimit=1024;countHardLimit=-1');
      assert.match((await succeed(['quota'])).out, /\n\/q\/a +2 +5 +- +3 +- +1,024$/);
      for (const path of ['/q', '/q/a/b']) await fail(['quota', 'set', path, '-n', '1'], /nested/);
      await succeed(['quota', 'delete', '/q/a', '-n']);
      assert.match((await textOf(limits))!, /^count=-1,.*=1024;/);
      await succeed(['quota', 'delete', '/q/a']);
      assert.deepEqual(await client.getChildren('/zookeeper/quota'), []);
    });
  });
}
