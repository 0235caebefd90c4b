import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { ErrorCode, type MultiOp, type OkapiClient } from '../../../client/index.ts';
import type { Random } from '../../support/random.ts';
import { toBigInt } from '../../support/s3-backup.ts';
import { until } from '../../support/until.ts';
import { assertEqualsModel, type Model, plainNode } from '../soak/accidents/model.ts';
import { insist, read } from '../soak/stage.ts';

/** An acknowledged txn, and the subtree after it. */
type Step = { readonly zxid: bigint; readonly sentMs: number; readonly model: Model };

const TOP = '/journal';
const NAME_COUNT = 200;
/** Limits the rate. */
const PAUSE_MS = 20;

/** Changes a subtree all the time, and knows what it must hold at each zxid. */
export class Journal {
  readonly #steps: Step[] = [];

  /** Writes until the signal aborts. */
  async write(client: OkapiClient, random: Random, signal: AbortSignal): Promise<void> {
    await client.create(TOP);
    for (let version = 0; !signal.aborted; version += 1) {
      const model: Model = new Map(this.#steps.at(-1)?.model);
      const [name, data] = [`/${random.below(NAME_COUNT)}`, random.bytes(100)];
      const path = TOP + name;
      let change: MultiOp = { kind: model.has(name) ? 'setData' : 'create', path, data };
      if (random.chance(30) && model.delete(name)) change = { kind: 'delete', path };
      else model.set(name, plainNode(data));
      model.set('', { ...plainNode(data), version: version + 1 });
      const sentMs = performance.now();
      // The version keeps a repetition from being executed twice.
      const ops: MultiOp[] = [{ kind: 'setData', path: TOP, data, version }, change];
      await insist(client, () => client.multi(ops), ErrorCode.BADVERSION);
      const { stat } = await read(client, () => client.getData(TOP));
      assert.equal(stat.version, version + 1);
      this.#steps.push({ zxid: toBigInt(stat.mzxid), sentMs, model });
      await delay(PAUSE_MS);
    }
  }

  /** Resolves with the zxid of the `count`-th write that begins after this call. */
  async nextZxid(count = 1): Promise<bigint> {
    const index = this.#steps.length + count;
    await until(() => this.#steps.length > index, 'the journal is written');
    return this.#steps[index]!.zxid;
  }

  /** Returns the time of the first write after a zxid. */
  firstLostMs(zxid: bigint): number {
    return this.#steps.find((step) => step.zxid > zxid)?.sentMs ?? assert.fail('nothing is lost');
  }

  assertStateAt(zxid: bigint, client: OkapiClient): Promise<void> {
    return assertEqualsModel(client, TOP, this.#steps.findLast((it) => it.zxid <= zxid)!.model);
  }
}
