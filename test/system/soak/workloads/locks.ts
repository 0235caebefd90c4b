/** Contenders for locks, whose holders change a znode with a fenced write. */
import { ErrorCode, isZkError, MultiError, type OkapiClient } from '../../../../client/index.ts';
import { type Held, Lock } from '../../../../client/recipes/index.ts';
import { drawDepth, drawName, MAX_DEPTH } from '../../../support/shapes.ts';
import { LockLedger } from '../checks/lock-ledger.ts';
import { checkValue, type ValueRule, valueAt, valueRule } from '../checks/value.ts';
import { Violation } from '../checks/violation.ts';
import { actors, insist, isLoss, read, repeat, type Stage } from '../stage.ts';

const FOLDER = '/soak-locks';
const LOCK_COUNT = 2;
const CONTENDER_COUNT = 3;

export async function locks(stage: Stage): Promise<void> {
  const { random, stopping } = stage;
  const clients = Array.from({ length: CONTENDER_COUNT }, () => stage.openClient());
  await actors(LOCK_COUNT, async (index) => {
    const account = valueRule(`${FOLDER}/${index}`, 512);
    const first = clients[0]!;
    const create = () => first.create(account.path, valueAt(account, 0), { parents: true });
    await insist(first, create, ErrorCode.NODEEXISTS);
    const names = Array.from({ length: drawDepth(random, MAX_DEPTH - 3) }, () => drawName(random));
    const path = [account.path, ...names].join('/');
    const ledger = new LockLedger();
    await actors(CONTENDER_COUNT, (contender) => {
      const client = clients[contender]!;
      const lock = new Lock(client, path);
      return repeat(stage, 100, async () => {
        const held = await lock.acquire({ signal: stopping }).catch((error) => {
          if (!stopping.aborted) throw error;
        });
        if (held === undefined) return;
        ledger.onAcquired(held);
        await update(stage, client, held, account);
        await held.release();
      });
    });
  });
}

async function update(
  { tally }: Stage,
  client: OkapiClient,
  held: Held,
  account: ValueRule,
): Promise<void> {
  const { path } = account;
  const { data, stat } = await read(client, () => client.getData(path));
  const { version } = stat;
  checkValue(account, version, data);
  try {
    const next = valueAt(account, version + 1);
    await client.multi([held.fence, { kind: 'setData', path, data: next, version }]);
    tally.replies += 2;
    tally.rounds += 1;
  } catch (error) {
    if (isZkError(error, ErrorCode.BADVERSION)) {
      throw new Violation('LockExclusion', `${path} has changed while ${held.sequencer} held it`);
    }
    const isFenced = error instanceof MultiError && error.index === 0;
    if (isFenced && !held.signal.aborted) {
      throw new Violation(
        'LockExclusion',
        `${held.sequencer} is gone, and its holder was not told`,
      );
    }
    if (!isFenced && !isLoss(error)) throw error;
  }
}
