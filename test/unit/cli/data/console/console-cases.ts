/** Cases of `okapi console`, which must hold for Okapi and Apache ZooKeeper. */
import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { CreateMode, connect, digestId, type OkapiClient } from '../../../../../client/index.ts';
import type {
  ApiBlame,
  ApiEnsemble,
  ApiSessions,
} from '../../../../../server/ops/http/api/ensemble-types.ts';
import { toHex } from '../../../../../subtree/api/api-json.ts';
import type { ApiMe } from '../../../../../subtree/api/api-types.ts';
import type * as Tree from '../../../../../subtree/api/tree-types.ts';
import type { ApiRows, ApiUndoPlan } from '../../../../../subtree/api/undo-types.ts';
import {
  type CaseServer,
  runInProcess,
  type StartedServer,
} from '../../../../support/in-process-cli.ts';
import { ConsoleRun } from '../../../../support/local-console.ts';
import { KeptOutput } from '../../../../support/tool-run.ts';
import { until } from '../../../../support/until.ts';

export const BOB: readonly string[] = ['--auth', 'digest:bob:pw'];
const only = (user: string, perms = 31) => ({
  perms,
  id: { scheme: 'digest', id: digestId(user, 'pw') },
});
const WORLD_READS = { perms: 1, id: { scheme: 'world', id: 'anyone' } };

/** The command in this process. It opens no browser. */
export class InProcessConsole extends ConsoleRun {
  readonly ended: Promise<number>;
  readonly #stop = new AbortController();

  constructor(t: TestContext, args: readonly string[]) {
    super(t);
    const print = (text: string): void => this.onOutput(`${text}\n`);
    const out = Object.assign(new KeptOutput(), { line: print, error: print });
    const options = { out, stopSignal: () => this.#stop.signal };
    const running = runInProcess(['console', '--no-open', ...args], options);
    this.ended = running.then(({ exitCode }) => this.onEnd(exitCode));
  }

  override stop(): Promise<number> {
    this.#stop.abort();
    return this.ended;
  }
}

/** Opens a stream of events, and returns a function that reads up to the next match. */
export async function listen(
  t: TestContext,
  run: ConsoleRun,
  query: string,
): Promise<(pattern: RegExp) => Promise<void>> {
  const reader = (await run.send(`events?${query}`))
    .body!.pipeThrough(new TextDecoderStream())
    .getReader();
  t.after(() => reader.cancel().catch(() => null));
  return async (pattern: RegExp): Promise<void> => {
    for (let seen = ''; !pattern.test(seen);) {
      const { value, done } = await reader.read();
      assert(!done, `no ${pattern} in ${seen}`);
      seen += value;
    }
  };
}

/** Waits until the verdict, followed by the members, matches. */
export async function untilEnsemble(run: ConsoleRun, pattern: RegExp): Promise<ApiEnsemble> {
  let last!: ApiEnsemble;
  await until(
    async () => {
      last = await run.json<ApiEnsemble>('ensemble');
      return pattern.test(last.verdict.summary + JSON.stringify(last.members));
    },
    () => JSON.stringify(last),
  );
  return last;
}

/** Registers the cases for one kind of server. */
export function consoleCases(kind: CaseServer): void {
  describe(`okapi console with ${kind.name}`, { skip: kind.skip }, () => {
    let server: StartedServer;
    let client: OkapiClient;
    let address: string;
    before(async () => {
      server = await kind.start({});
      address = `127.0.0.1:${server.port}`;
      client = await connect({ servers: address });
      await client.addAuth('digest', 'eve:pw');
      await client.create('/root');
    });
    after(async () => {
      await client?.close();
      await server?.stop();
    });

    test('reads, searches, changes and follows znodes below a chroot, as its user', async (t) => {
      await client.create('/root/config', 'host=10.0.0.5', { acl: [only('bob')] });
      await client.create('/root/binary', Buffer.from([0, 255]), {
        acl: [only('eve'), WORLD_READS],
      });
      await client.create('/root/closed', '10.0.0.5', { acl: [only('eve')] });
      await client.create('/root/lock', null, { mode: CreateMode.EPHEMERAL });
      const run = await new InProcessConsole(t, ['-s', `${address}/root`, ...BOB]).logIn();
      // A slow server's part of the reply comes later.
      await until(
        async () => (await run.json<ApiMe>('me')).users.length > 0,
        () => 'expected: the page learns its user',
      );
      const me = await run.json<ApiMe>('me');
      assert.deepEqual([me.users, me.console.hasHistory], [['digest:bob'], kind.name === 'Okapi']);

      const { children } = await run.json<Tree.ApiTreeChildren>('children?path=/');
      assert.deepEqual(
        children.map(({ name, stat }) => `${name} ${stat?.dataLength}`),
        ['binary 2', 'closed undefined', 'config 13', 'lock 0'],
      );
      const nodeAt = async (path: string) =>
        (await run.json<Tree.ApiTreeNode>(`node?path=${path}`)).node;
      const binary = await nodeAt('/binary');
      assert.deepEqual([binary.data, binary.acl[0]!.isMasked], [{ base64: 'AP8=' }, true]);
      assert.match(await run.outcome('node?path=/closed'), /^403 .*NO_AUTH.*with --auth/);
      assert.match(await run.outcome('node?path=/../zookeeper'), /^400 /);
      const found = await run.lines<Tree.ApiSearchLine>('search?path=/&text=10.0.0.5');
      assert.deepEqual(
        found.flatMap((line) => (line.kind === 'match' ? [line.path] : [])),
        ['/config'],
      );
      assert.match(await run.outcome('download?path=/config'), /host=10.*"end":true,"count":1/s);

      const next = await listen(t, run, 'path=/config&path=/later');
      await next(/"\/later","stat":"missing"/);
      await client.create('/root/later');
      await next(/"\/later","stat":\{/);
      const set = { op: 'set', path: '/config', version: 0, data: { text: 'new' } };
      const changed = await run.json<Tree.ApiChanged>('changes', { changes: [set] });
      assert.equal(changed.lastZxid, (await nodeAt('/config')).stat.mzxid);
      await next(/"\/config","stat":\{[^}]*"version":1/);
      assert.match(await run.outcome('changes', { changes: [set] }), /^409 .*"text":"new"/);
      const forbidden = { changes: [{ ...set, path: '/binary' }] };
      assert.match(await run.outcome('changes', forbidden), /^403 .*NO_AUTH/);
      await run.json('changes', { changes: [{ op: 'create', path: '/a/b/c', parents: true }] });
      assert.deepEqual(await client.getChildren('/root/a/b'), ['c']);
      const remove = { op: 'delete', path: '/a', version: 0, recursive: true };
      await run.json('changes', { changes: [remove] });
      assert.equal(await client.exists('/root/a'), null);

      const session = toHex(client.session!.id);
      const { members } = await untilEnsemble(run, /^standalone/);
      assert.equal(members[0]!.isOkapi, kind.name === 'Okapi');
      const { owners } = await run.json<ApiBlame>('blame?path=/lock');
      assert.deepEqual([owners[0]!.path, owners[0]!.client?.session], ['/lock', session]);
      const { sessions } = await run.json<ApiSessions>('sessions');
      assert(sessions.some((it) => it.session === session));
      if (kind.name !== 'Okapi') {
        assert.match(await run.outcome('rows?path=/'), /^501 .*Apache ZooKeeper.*--from/);
      }
      assert.equal(await run.stop(), 0);
    });

    test('shows a deleted subtree as it was, and puts it back', async (t) => {
      const from = kind.name === 'Okapi' ? [] : ['--from', server.dataDir!];
      const run = await new InProcessConsole(t, ['-s', `${address}/root`, ...from]).logIn();
      for (const path of ['/root/app', '/root/app/a']) await client.create(path, 'old');
      const at = toHex(client.lastZxidSeen);
      await client.transaction().delete('/root/app/a').delete('/root/app').commit();
      const { node } = await run.json<Tree.ApiTreeNode>(`node?path=/app/a&at=${at}`);
      assert.deepEqual([node.path, node.data], ['/app/a', { text: 'old' }]);
      const [row] = (await run.json<ApiRows>('rows?path=/app')).rows;
      assert(row?.kind === 'row');
      const target = { ...row.scope, row: row.lastZxid };
      const { fingerprint } = await run.json<ApiUndoPlan>('undo/plan', target);
      assert.match(await run.outcome('undo', { ...target, fingerprint }), /"done".*"end"/s);
      assert.equal(String((await client.getData('/root/app/a')).data), 'old');
    });
  });
}
