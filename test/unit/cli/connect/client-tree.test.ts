import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientTree } from '../../../../cli/connect/client-tree.ts';
import { walkEntries } from '../../../../cli/data/node/read-tree.ts';
import {
  ErrorCode,
  type MultiReadOp,
  type OkapiClient,
  ZkError,
} from '../../../../client/index.ts';
import { comparePaths } from '../../../../history/files/path-filter.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { Random } from '../../../support/random.ts';

/** Answers the reads of a walk from a map, after `before` has had the chance to interfere. */
class SimulatedServer {
  readonly children = new Map<string, string[]>([['/t', []]]);
  dataLength = 1;
  before: (operation: string, path: string) => number | undefined = () => undefined;

  add(parent: string, name: string): string {
    this.children.get(parent)!.push(name);
    this.children.set(`${parent}/${name}`, []);
    return `${parent}/${name}`;
  }

  async exists(path: string) {
    return this.#stat('exists', path);
  }

  async getData(path: string) {
    return { data: Buffer.alloc(this.dataLength), stat: this.#stat('getData', path) };
  }

  async getChildrenWithStat(path: string) {
    return { stat: this.#stat('getChildren', path), children: this.children.get(path)! };
  }

  async multiRead(ops: readonly MultiReadOp[]) {
    this.#stat('multiRead', '/t');
    const read = async ({ kind, path }: MultiReadOp) => ({ kind, ...(await this.getData(path)) });
    return Promise.all(ops.map((op) => read(op).catch((error) => ({ kind: 'error', error }))));
  }

  async walk(onEntry = (): void => {}): Promise<string[]> {
    const tree = ClientTree.of(this as unknown as OkapiClient);
    const paths: string[] = [];
    for await (const { path } of walkEntries(tree, { path: '/t', parts: 'data' })) {
      paths.push(path);
      onEntry();
    }
    return paths;
  }

  #stat(operation: string, path: string) {
    const code = this.before(operation, path);
    if (code !== undefined) throw new ZkError({ code, path, operation });
    const zxid = INT64_ZERO;
    const rest = {
      czxid: zxid,
      mzxid: zxid,
      pzxid: zxid,
      ephemeralOwner: zxid,
      ctimeMs: 0,
      mtimeMs: 0,
    };
    return { ...rest, dataLength: this.dataLength, numChildren: this.children.get(path)!.length };
  }
}

function randomTree(seed: number): { server: SimulatedServer; paths: string[] } {
  const random = new Random(seed);
  const server = new SimulatedServer();
  const paths = ['/t'];
  for (let i = 0; i < 200; i++)
    paths.push(server.add(random.pick(paths), random.pick(['a', 'a-', 'é']) + i));
  return { server, paths: paths.sort(comparePaths) };
}

test('a walk yields each znode once and in order, also after a lost connection', async () => {
  for (let seed = 1; seed <= 5; seed++) {
    const { server, paths } = randomTree(seed);
    let count = 0;
    server.before = () => (++count % 200 === 20 * seed ? ErrorCode.CONNECTIONLOSS : undefined);
    assert.deepEqual(await server.walk(), paths, `seed ${seed}`);
  }
});

test('a walk works without multiRead, and gives up on a connection that stays lost', async () => {
  const { server, paths } = randomTree(1);
  for (const code of [ErrorCode.UNIMPLEMENTED, ErrorCode.BADARGUMENTS]) {
    server.before = (operation) => (operation === 'multiRead' ? code : undefined);
    assert.deepEqual(await server.walk(), paths);
  }
  server.before = () => ErrorCode.CONNECTIONLOSS;
  await assert.rejects(server.walk(), /connection was lost/);
});

test('a walk omits a subtree that vanishes between any two of its reads', async () => {
  for (const late of ['exists', 'getData', 'getChildren']) {
    const { server, paths } = randomTree(2);
    const gone = paths.find((it) => it !== '/t' && server.children.get(it)!.length > 0)!;
    server.before = (operation, path) =>
      path === gone && operation === late ? ErrorCode.NONODE : undefined;
    assert.deepEqual(
      await server.walk(),
      paths.filter((it) => !`${it}/`.startsWith(`${gone}/`)),
    );
  }
});

test('a walk reads hundreds of znodes ahead, but only a few large values', async () => {
  const server = new SimulatedServer();
  for (let i = 0; i < 300; i++) server.add('/t', `n${i}`);
  const mostAhead = async (): Promise<number> => {
    let ahead = 0;
    let most = 0;
    server.before = (operation) => {
      if (operation === 'getData') most = Math.max(most, ++ahead);
      return undefined;
    };
    await server.walk(() => void ahead--);
    return most;
  };
  assert.equal(await mostAhead(), 301);
  server.dataLength = 1 << 20;
  assert.equal(await mostAhead(), 4);
});
