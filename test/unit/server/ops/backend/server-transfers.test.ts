import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  ServerTransfers,
  type ServerTransfersParts,
} from '../../../../../server/ops/backend/server-transfers.ts';
import { SimClock } from '../../../../sim/clock.ts';
import { configWith } from '../http/sim-router.ts';

/** Returns the transfers of a member of an ensemble whose disk is full. */
function transfersOf(serializeLastProcessedZxid: boolean): ServerTransfers {
  const config = configWith(['admin.snapshot.enabled=true', 'admin.restore.enabled=true']);
  const parts: Partial<ServerTransfersParts> = {
    config: { ...config, serializeLastProcessedZxid },
    replica: {
      get database(): never {
        return assert.fail('the data was read');
      },
      takeSnapshot: () => Promise.reject(new Error('ENOSPC')),
      emptyDatabase: () => assert.fail('the file was loaded'),
      lastZxid: { hi: 1, lo: 1 },
      replaceByOperator: () => assert.fail('the data was replaced'),
    },
    standalone: null,
    clock: new SimClock(),
  };
  return new ServerTransfers(parts as ServerTransfersParts);
}

test('a member of an ensemble refuses a restore, and names the way', async () => {
  const refusal = await transfersOf(true).restore((async function* () {})(), {
    areClientsStopped: false,
  });
  assert.match(JSON.stringify(refusal), /"status":501.*stop all members/);
});

test('a snapshot that cannot be written, or would lack its zxid, is refused', async () => {
  assert.deepEqual(await transfersOf(true).takeSnapshot(), {
    status: 500,
    reason: 'cannot write a snapshot: ENOSPC',
  });
  assert.deepEqual(await transfersOf(false).takeSnapshot(), {
    status: 500,
    reason: 'zookeeper.serializeLastProcessedZxid.enabled is false',
  });
});
