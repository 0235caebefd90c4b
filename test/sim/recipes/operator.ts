import { isZkError, type MultiOp } from '../../../client/index.ts';
import { int64Key } from '../../../protocol/int64.ts';
import type { Txn } from '../../../storage/txn/txn-codec.ts';
import type { World } from '../ensemble/world.ts';
import type { ClientProcess } from './client-process.ts';
import type { ProgramTree } from './program-tree.ts';
import type { Site } from './sites.ts';

/** Maximum time between two deletions, in ms. */
const PAUSE_MS = 1200;

/** Deletes znodes of the recipes with their descendants, until its process is killed. */
export class Operator {
  readonly process: ClientProcess;
  readonly #sessions = new Set<string>();

  constructor(process: ClientProcess) {
    this.process = process;
    process.client.onState(() => {
      const { session } = process.client;
      if (session !== null) this.#sessions.add(int64Key(session.id));
    });
  }

  hasSent(txn: Txn): boolean {
    return this.#sessions.has(int64Key(txn.header.clientId));
  }

  async run(world: World, tree: ProgramTree, sites: readonly Site[]): Promise<void> {
    const { client, random } = this.process;
    client.start();
    for (;;) {
      await this.process.sleep(random.below(PAUSE_MS));
      const site = random.pick(sites).path;
      // Without its record, a delay never ends (docs/guarantees.md#locks-and-fencing).
      const paths = tree.subtree(site).filter((it) => !/\/delays(\/|$)/.test(it));
      if (paths.length === 0) continue;
      const victim = random.pick(paths);
      const ops = tree.subtree(victim).map((path): MultiOp => ({ kind: 'delete', path }));
      // Nor can a client know that a write was executed if both its reply and its receipt are gone.
      if (ops.some(({ path }) => path.includes('/receipt-'))) continue;
      this.process.tell(`fault: the operator deletes ${victim}`);
      try {
        await client.multi(ops.reverse());
        world.count('operator deleted a znode');
      } catch (error) {
        if (!isZkError(error)) throw error;
      }
    }
  }
}
