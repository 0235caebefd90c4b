import assert from 'node:assert/strict';
import { type OkapiClient, openClient } from '../../../client/index.ts';
import { type Held, Lock } from '../../../client/recipes/index.ts';
import { SMALL_JVM } from '../../compat/java-side.ts';
import { RecipeProcess } from '../../compat/recipes/recipe-process.ts';
import { toBigInt } from '../../support/s3-backup.ts';
import { until } from '../../support/until.ts';
import { PATIENCE_MS } from '../soak/members.ts';

/** Curator, kazoo and Okapi's client, with sessions that are long enough to outlast a restore. */
export class LockHolders {
  readonly #libraries: readonly RecipeProcess[];
  readonly #client: OkapiClient;
  readonly #held = new Map<string, Held>();
  /** The czxid of each lock's holder, which other clients use as a fencing token. */
  readonly #zxids = new Map<string, bigint>();

  constructor(servers: string) {
    this.#libraries = [RecipeProcess.curator(servers, SMALL_JVM), RecipeProcess.kazoo(servers)];
    this.#client = openClient({ servers, sessionTimeoutMs: PATIENCE_MS });
  }

  async open(): Promise<void> {
    await Promise.all(this.#libraries.map((it) => it.call('open', { count: 1 })));
  }

  /** Lets each client acquire a lock of its own. */
  async acquire(key: string): Promise<void> {
    for (const library of this.#libraries) {
      const path = `/locks/${library.name}-${key}`;
      await library.call('acquire', { key, recipe: 'lock', path });
      this.#zxids.set(path, await zxidOfOnlyHolder(this.#client, path));
      assert(!(await library.call('states', {})).includes('LOST'));
    }
    const path = `/locks/okapi-${key}`;
    this.#held.set(path, await new Lock(this.#client, path).acquire());
    this.#zxids.set(path, await zxidOfOnlyHolder(this.#client, path));
  }

  /** Asserts that a rival gets every lock, and that no earlier holder continues beside it. */
  async assertReplacedBy(rival: OkapiClient): Promise<void> {
    // Before the rival's first request, so that its speed does not matter.
    for (const [path, { signal }] of this.#held) assert(signal.aborted, `${path} has two holders`);
    for (const library of this.#libraries) {
      const states = (await library.call('states', {})).join();
      assert.match(states, /SUSPENDED$|LOST/, `${library.name} still trusts its locks`);
    }
    for (const [path, zxid] of this.#zxids) {
      const held = await new Lock(rival, path).tryAcquire();
      assert(held !== null, `${path} still belongs to an old session`);
      assert((await zxidOfOnlyHolder(rival, path)) > zxid, `the zxid of ${path} has not grown`);
      const earlier = this.#held.get(path);
      if (earlier === undefined) continue;
      assert(held.fencingToken > earlier.fencingToken, `the token of ${path} has not grown`);
      await assert.rejects(rival.multi([earlier.fence]));
    }
    await until(() => /expired/i.test(this.#client.state));
    for (const library of this.#libraries) {
      let states = '';
      // From SUSPENDED on, an application must not rely on its locks.
      await until(
        async () => {
          states = (await library.call('states', {})).join();
          return states.endsWith('CONNECTED');
        },
        () => `${library.name} does not return: ${states}`,
      );
      assert.match(states, /SUSPENDED,LOST,(RE)?CONNECTED$/, library.name);
    }
  }

  async stop(): Promise<void> {
    await Promise.all([this.#client.close(), ...this.#libraries.map((it) => it.stop())]);
  }
}

async function zxidOfOnlyHolder(client: OkapiClient, path: string): Promise<bigint> {
  await client.sync(path);
  const names = await client.getChildren(path);
  assert.equal(names.length, 1, `${path} has ${names}`);
  return toBigInt((await client.getData(`${path}/${names[0]}`)).stat.czxid);
}
