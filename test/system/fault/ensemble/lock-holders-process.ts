/**
 * Two clients on a machine of the test: `lock-holders-process.js <holder's host> <other servers>`.
 * The holder has an ephemeral node and reads it without pause or timeout. The other client tries to
 * create the node. Prints `held`, then `taken`, and when the holder is disconnected, the time in ms
 * from the sending of its last answered request to the other client's success.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../../client/io/connect.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { INT64_ZERO } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { create, read } from '../../../support/vectors/requests.ts';
import { WireSession } from '../../../support/wire-client.ts';

const [host = '', servers = ''] = process.argv.slice(2);
const LOCK = `/lock-${process.pid}`;
const POLL_MS = 50;

const other = await connect({ servers, sessionTimeoutMs: 40_000, reconnectMaxMs: 200 });
const identity = { id: INT64_ZERO, password: Buffer.alloc(16), timeoutMs: 4000 };
const holder = await WireSession.open({ host, port: 2181 }, identity);
await holder.get({ what: 'create', ...create(LOCK, { flags: 1 }) });

let confirmedMs = 0;
let isLost = false;
const poll = (): void => {
  const sentMs = performance.now();
  holder.ask(read(OpCode.exists, LOCK)).then(
    () => {
      confirmedMs = sentMs;
    },
    () => {
      isLost = true;
    },
  );
};
setInterval(poll, POLL_MS);
process.stdout.write('held\n');

const take = (): Promise<boolean> =>
  other.create(LOCK, null, { mode: CreateMode.EPHEMERAL }).then(
    () => true,
    // The reply to an earlier attempt may have been lost.
    () =>
      other.getEphemerals(LOCK).then(
        (own) => own.length > 0,
        () => false,
      ),
  );
while (!(await take())) await delay(POLL_MS);
const takenMs = performance.now();
poll();
process.stdout.write('taken\n');
while (!isLost) await delay(POLL_MS);
process.stdout.write(`${Math.round(takenMs - confirmedMs)}\n`, () => process.exit());
