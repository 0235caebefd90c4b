/** Ids that are taken by creating and deleting a sequential child, as ClickHouse takes them. */
import { CreateMode, ErrorCode } from '../../../../client/index.ts';
import { drawName } from '../../../support/shapes.ts';
import { NumberLedger } from '../checks/number-ledger.ts';
import { Violation } from '../checks/violation.ts';
import { actors, insist, isLoss, read, repeat, type Stage } from '../stage.ts';

const PARENT = '/soak-ids';

export async function ids(stage: Stage): Promise<void> {
  const { random, tally } = stage;
  const ledger = new NumberLedger();
  const clients = [stage.openClient(), stage.openClient()];
  await insist(clients[0]!, () => clients[0]!.create(PARENT), ErrorCode.NODEEXISTS);
  // `--main` can name an earlier build.
  const { canRaise } = await read(clients[0]!, () => clients[0]!.getFeatures());
  await actors(2 * clients.length, (index) => {
    const client = clients[index % clients.length]!;
    return repeat(stage, 60, async () => {
      const prefix = `${PARENT}/${drawName(random, 490)}`;
      const mode = CreateMode.PERSISTENT_SEQUENTIAL;
      const ticket = ledger.begin();
      const path = await client.create(prefix, null, { mode }).catch((error) => {
        if (!isLoss(error)) throw error;
        return null;
      });
      if (path === null) return ledger.end(ticket, null);
      const digits = path.slice(prefix.length);
      if (!path.startsWith(prefix) || !/^\d{10}$/.test(digits)) {
        throw new Violation('UniqueNumber', `${prefix} was created as ${path}`);
      }
      ledger.end(ticket, Number(digits));
      await insist(client, () => client.delete(path), ErrorCode.NONODE);
      if (canRaise && random.chance(10)) {
        // Some of these are below the counter, and must not lower it.
        const sequence = Math.max(0, Number(digits) + random.between(-20, 50));
        await insist(client, () => client.multi([{ kind: 'raise', path: PARENT, sequence }]));
        ledger.onRaised(sequence);
      }
      tally.replies += 2;
      tally.rounds += 1;
    });
  });
}
