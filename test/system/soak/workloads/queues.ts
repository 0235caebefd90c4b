/** Producers and consumers of a queue of numbered items. */
import {
  ClaimLostError,
  OutcomeUnknownError,
  Queue,
  type QueueItem,
} from '../../../../client/recipes/index.ts';
import { drawName } from '../../../support/shapes.ts';
import { QueueLedger } from '../checks/queue-ledger.ts';
import { checkValue, valueAt, valueRule } from '../checks/value.ts';
import { Violation } from '../checks/violation.ts';
import { actors, isLoss, pause, read, repeat, type Stage } from '../stage.ts';

/** Producers wait above it, so lost items also stop the progress. */
const MAX_BACKLOG = 200;
const NUMBER_BYTES = 4;

export async function queues(stage: Stage): Promise<void> {
  const { random, tally } = stage;
  const path = `/soak-queue/${drawName(random)}`;
  const rule = valueRule(path, 8192);
  const ledger = new QueueLedger();
  const drained = new AbortController();
  const { signal } = drained;

  const produce = (queue: Queue): Promise<void> =>
    repeat(stage, 60, async () => {
      if (ledger.owed.length >= MAX_BACKLOG) return;
      const number = ledger.beginPut();
      const data = Buffer.concat([Buffer.alloc(NUMBER_BYTES), valueAt(rule, number)]);
      data.writeUInt32BE(number);
      await queue.put(data).then(() => ledger.onPut(number), ignoreLoss);
      tally.replies += 1;
    });

  const process = async (item: QueueItem): Promise<void> => {
    if (item.signal.aborted) return;
    if (item.data.length < NUMBER_BYTES) throw new Violation('Value', `${item.id} has no number`);
    const number = item.data.readUInt32BE();
    checkValue(rule, number, item.data.subarray(NUMBER_BYTES));
    ledger.onDelivered(number, item.id);
    tally.replies += 1;
    if (random.chance(5)) return item.release();
    ledger.beginAck(number);
    await item.ack().then(() => {
      ledger.onAcknowledged(number);
      tally.rounds += 1;
    }, ignoreLoss);
  };

  const consume = async (queue: Queue): Promise<void> => {
    while (!signal.aborted) {
      const item = await queue.take({ signal }).catch((error) => {
        if (!signal.aborted) throw error;
      });
      if (item !== undefined) await process(item);
    }
  };

  const produceAndDrain = async (): Promise<void> => {
    const clients = [stage.openClient(), stage.openClient()];
    await actors(clients.length, (index) => produce(new Queue(clients[index]!, path)));
    const client = clients[0]!;
    await read(client, () => client.sync('/'));
    const queue = new Queue(client, path);
    while ((await read(client, () => queue.length())) > 0) await pause(50, signal);
    ledger.onEmpty();
  };

  await Promise.all([
    produceAndDrain().finally(() => drained.abort()),
    actors(2, () => consume(new Queue(stage.openClient(), path))),
  ]);
}

function ignoreLoss(error: unknown): void {
  if (error instanceof OutcomeUnknownError || error instanceof ClaimLostError) return;
  if (!isLoss(error)) throw error;
}
