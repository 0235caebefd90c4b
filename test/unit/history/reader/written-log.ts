import { openFileHistory } from '../../../../history/files/file-history.ts';
import { type History, NO_OTHERS } from '../../../../history/reader/history.ts';
import { HistoryReader } from '../../../../history/reader/history-reader.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { int64FromNumber } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import type { MultiOp, TxnOp } from '../../../../storage/txn/txn-codec.ts';
import { toHex } from '../../../../subtree/api/api-json.ts';
import { SimDisk } from '../../../sim/disk.ts';
import { SIM_GZIP } from '../../../sim/sim-gzip.ts';
import { bytesOfTxn } from '../../../support/encode-txn.ts';
import { Random } from '../../../support/random.ts';
import * as make from '../../storage/tree-txns.ts';
import { DIR, logFileOf, zxid } from '../../storage/txn-log-fixtures.ts';

const INTERIM = [{ perms: 0, id: { scheme: 'digest', id: 'okapi-undo:unfinished' } }];

const OPS: Readonly<Record<string, (path: string) => TxnOp>> = {
  '+': (path) => make.create(path),
  '-': make.remove,
  '=': (path) => make.setData(path, null),
  ephemeral: (path) => make.create(path, { ephemeral: true }),
  large: (path) => make.create(path, { data: Buffer.alloc(40_000) }),
  interim: (path) => make.create(path, { acl: INTERIM }),
  acl: (path) => make.setAcl(path, make.READ_ONLY),
  open: (path) => make.setAcl(path, OPEN_ACL_UNSAFE),
  notEmpty: () => make.error(ErrorCode.NOTEMPTY),
  session: () => ({ type: OpCode.createSession, body: { timeOut: 4000 } }),
};

/** A log that a test writes as text. */
export class WrittenLog {
  readonly #txns: Buffer[] = [];
  #zxid = zxid(0);
  #ms = 1_700_000_000_000;

  /**
   * Returns the last zxid.
   *
   * @param script as in `1 +/a, pause, leader, 2 -/a/b -/a`: a session with one operation of `OPS`,
   *   or with a multi. `multi` makes a multi of one operation.
   */
  write(script: string): string {
    for (const line of script.split(', ')) {
      const [session, ...words] = line.split(' ');
      if (line === 'pause') this.#ms += 3_600_000;
      if (line === 'leader') this.#zxid = zxid(0, this.#zxid.hi + 1);
      if (words.length === 0) continue;
      const ops = words
        .filter((it) => it !== 'multi')
        .map((word) => {
          const [name = ''] = word.split('/', 1);
          return OPS[name]!(word.slice(name.length));
        });
      this.#zxid = zxid(this.#zxid.lo + 1, this.#zxid.hi);
      const op = words.length === 1 ? ops[0]! : make.multi(...(ops as MultiOp[]));
      const txn = make.txn(0, op, zxid(Number(session)));
      const header = { ...txn.header, zxid: this.#zxid, time: int64FromNumber(++this.#ms) };
      this.#txns.push(bytesOfTxn({ ...txn, header }));
    }
    return toHex(this.#zxid);
  }

  /** Returns the history as it is now, without the first `purged` transactions. */
  history({
    blockBytes = 2000,
    purged = 0,
  }: {
    blockBytes?: number;
    purged?: number;
  } = {}): History {
    const disk = new SimDisk({ random: new Random(1) }, [DIR]);
    disk.putFile(`${DIR}/log.${(purged + 1).toString(16)}`, logFileOf(this.#txns.slice(purged)));
    const options = { directories: { logDir: DIR, snapDir: DIR }, limits: { blockBytes } };
    const api = new HistoryReader({
      openFileHistory: () => openFileHistory(options, { disk, gzip: SIM_GZIP }),
      authors: { authorOf: async () => null },
    });
    return { name: 'log', api, isFiles: true, others: async () => NO_OTHERS };
  }
}
