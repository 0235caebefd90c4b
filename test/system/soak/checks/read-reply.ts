import { OpCode } from '../../../../protocol/op-code.ts';
import type { Znode } from '../catalog.ts';
import type { CatalogView } from './catalog-view.ts';
import { readStat, STAT_BYTES } from './stat.ts';
import { Violation } from './violation.ts';

export type ReadOp = (typeof OpCode)['exists' | 'getData' | 'getChildren' | 'getChildren2'];

export type Read = { readonly op: ReadOp; readonly znode: Znode };

/** A reply whose body is `bytes` from `start` to `end`. */
export type Reply = {
  readonly code: number;
  readonly zxid: number;
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
};

/**
 * Checks each byte of the reply to a read.
 *
 *   exists = Stat;  getData = buffer, Stat;  getChildren = vector<ustring>;
 *   getChildren2 = vector<ustring>, Stat
 */
export function checkReadReply(view: CatalogView, read: Read, reply: Reply): void {
  const { op, znode } = read;
  const { code, zxid, bytes, start, end } = reply;
  if (code !== 0) {
    if (start !== end) throw malformed(read, reply);
    view.onError(znode, code);
    return;
  }
  const statAt = op === OpCode.getChildren ? end : end - STAT_BYTES;
  if (op === OpCode.exists) {
    if (statAt !== start) throw malformed(read, reply);
    view.onStat(znode, readStat(bytes, statAt), zxid);
    return;
  }
  if (statAt < start + 4) throw malformed(read, reply);
  const count = bytes.readInt32BE(start);
  if (op === OpCode.getData) {
    if (start + 4 + count !== statAt) throw malformed(read, reply);
    view.onData(znode, bytes.subarray(start + 4, statAt), readStat(bytes, statAt), zxid);
    return;
  }
  const decode = (): string[] => {
    const names: string[] = [];
    let at = start + 4;
    while (at + 4 <= statAt) {
      const next = at + 4 + bytes.readUInt32BE(at);
      if (next > statAt) break;
      names.push(bytes.toString('utf8', at + 4, next));
      at = next;
    }
    if (at !== statAt || names.length !== count) throw malformed(read, reply);
    return names;
  };
  const stat = op === OpCode.getChildren ? null : readStat(bytes, statAt);
  view.onEncodedListing(znode, { bytes: bytes.subarray(start, statAt), decode }, stat, zxid);
}

function malformed({ op, znode }: Read, { code, bytes, start, end }: Reply): Violation {
  const body = `${end - start} bytes: ${bytes.toString('hex', start, Math.min(end, start + 200))}`;
  return new Violation(
    'Frame',
    `the reply to operation ${op} of ${znode.path}, with code ${code}, is malformed; ${body}`,
  );
}
