/**
 * A txn that one server has and no quorum ever had. A leader leaves it when it fails during a
 * proposal.
 */
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { JuteWriter } from 'jute-ts';
import { INT64_ZERO, incrementInt64, int64ToHex } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import { encodeTxn } from '../../support/encode-txn.ts';
import type { EnsembleMember } from '../../support/ensemble.ts';
import { logFileOf } from '../../unit/storage/txn-log-fixtures.ts';

/** Adds the creation of a node to the log of a stopped server. @param last zxid of its history */
export async function addStrayTxn(
  member: EnsembleMember,
  last: Zxid,
  nodePath: string,
): Promise<void> {
  const zxid = incrementInt64(last);
  const header = { clientId: INT64_ZERO, cxid: 0, zxid, time: INT64_ZERO, type: OpCode.create };
  const body = {
    path: nodePath,
    data: Buffer.from('of no quorum'),
    acl: OPEN_ACL_UNSAFE,
    ephemeral: false,
    parentCVersion: 1000,
  };
  const writer = new JuteWriter().reset(Buffer.alloc(1024));
  encodeTxn(writer, { header, type: OpCode.create, body }, null);
  const txn = writer.buffer.subarray(0, writer.offset);
  const file = path.join(member.dataDir, 'version-2', `log.${int64ToHex(zxid)}`);
  await writeFile(file, logFileOf([Buffer.from(txn)]));
}
