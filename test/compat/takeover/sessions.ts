/** Sessions that are resumed on another server. */
import assert from 'node:assert/strict';
import { type Int64, JuteReader } from 'jute-ts';
import { int64ToHex } from '../../../protocol/int64.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { type SessionIdentity, WireSession } from '../../support/wire-client.ts';
import type { Address } from './requests.ts';
import { read } from './requests.ts';
import type { ServerState } from './server-state.ts';

/** Resumes the sessions, and checks that timeouts, passwords and ephemerals are unchanged. */
export async function resumeAll(
  address: Address,
  identities: readonly SessionIdentity[],
  state: ServerState,
): Promise<readonly WireSession[]> {
  const sessions: WireSession[] = [];
  for (const identity of identities) {
    const session = await WireSession.open(address, identity);
    assert.deepEqual(session.identity, identity);
    assert.deepEqual(await ownEphemerals(session), ephemeralsIn(state, identity.id));
    sessions.push(session);
  }
  return sessions;
}

/** Returns the sorted paths of the ephemerals of a session in the state of a server. */
export function ephemeralsIn(state: ServerState, session: Int64): readonly string[] {
  const name = `0x${int64ToHex(session)}:`;
  const owner = state.ephemerals.split(/\n(?=0x)/).find((text) => text.startsWith(name));
  return owner?.split('\n').slice(1) ?? [];
}

async function ownEphemerals(session: WireSession): Promise<readonly string[]> {
  const reader = new JuteReader().reset(await session.get(read(OpCode.getEphemerals, '/')));
  const count = reader.readCount(4);
  return Array.from({ length: count }, () => reader.readString() ?? '').sort();
}
