/** Last zxids of the members of an ensemble. */
import assert from 'node:assert/strict';
import { int64FromHex } from '../../../protocol/int64.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { EnsembleMember } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { until } from '../../support/until.ts';

/** Returns the last zxid that a member has applied. */
export async function lastZxidOf(member: EnsembleMember): Promise<Zxid> {
  const srvr = await fourLetterWord(member.ports.client, 'srvr');
  return int64FromHex(/^Zxid: 0x([0-9a-f]+)$/m.exec(srvr)?.[1] ?? '') ?? assert.fail(srvr);
}

/** Resolves when a member has applied all txns of the leader. */
export async function untilCaughtUp(leader: EnsembleMember, member: EnsembleMember): Promise<void> {
  let last: readonly Zxid[] = [];
  await until(
    async () => {
      last = [await lastZxidOf(leader), await lastZxidOf(member)];
      return last[0]?.hi === last[1]?.hi && last[0]?.lo === last[1]?.lo;
    },
    () => `server ${member.sid} is behind: ${JSON.stringify(last)}`,
  );
}
