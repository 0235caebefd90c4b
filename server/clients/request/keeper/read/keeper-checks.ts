import { JuteReader, JuteWriter } from 'jute-ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { readStat } from '../../../../../protocol/generated/data.ts';
import { statMatches } from '../../../../../protocol/keeper.ts';
import { Permission } from '../../../../../protocol/permission.ts';
import { STAT_BYTES } from '../../../../../storage/tree/memory/stat-layout.ts';
import type { ReadContext } from '../../read/read-context.ts';

/** Executes checkNotExists outside of a multi. A node with another version passes, too. */
export function checkNotExists(read: ReadContext): ErrorCode {
  const node = read.readNode('CheckNotExistsRequest.path');
  const version = read.reader.readInt();
  if (node < 0) return ErrorCode.OK;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  read.recordTraffic(node, 'stat');
  const matches = version === -1 || version === read.tree.version(node);
  return matches ? ErrorCode.NODEEXISTS : ErrorCode.OK;
}

/** Executes checkStat outside of a multi. */
export function checkStat(read: ReadContext): ErrorCode {
  const node = read.readNode('CheckStatRequest.path');
  const version = read.reader.readInt();
  const expected = readStat(read.reader);
  if (node < 0) return ErrorCode.NONODE;
  if (!read.permits(node, Permission.READ)) return ErrorCode.NOAUTH;
  read.recordTraffic(node, 'stat');
  const bytes = Buffer.allocUnsafe(STAT_BYTES);
  read.tree.writeStat(node, new JuteWriter().reset(bytes));
  const actual = readStat(new JuteReader().reset(bytes));
  const matches = (version === -1 || version === actual.version) && statMatches(expected, actual);
  return matches ? ErrorCode.OK : ErrorCode.BADVERSION;
}
