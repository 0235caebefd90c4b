/** Steps of tests that change the members of a simulated ensemble. */
import assert from 'node:assert/strict';
import { errorCodeName } from '../../../../../protocol/error-code.ts';
import {
  readGetDataResponse,
  writeReconfigRequest,
} from '../../../../../protocol/generated/proto.ts';
import { INT64_MINUS_ONE } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import { EnsembleScript, type ScriptClient } from '../../ensemble-script.ts';

type Change = {
  readonly joining?: string;
  readonly leaving?: string;
  readonly members?: string;
};

export function line(sid: number, role = 'participant', port = 2888): string {
  return `server.${sid}=zk${sid}:${port}:${port + 1000}:${role};2181`;
}

/** Sends a reconfig. Returns the new configuration, or the name of the error. */
export async function reconfig(client: ScriptClient, change: Change): Promise<string> {
  const { joining = null, leaving = null, members = null } = change;
  const request = {
    joiningServers: joining,
    leavingServers: leaving,
    newMembers: members,
    curConfigId: INT64_MINUS_ONE,
  };
  const reply = await client.ask({
    op: OpCode.reconfig,
    write: (w) => writeReconfigRequest(w, request),
  });
  assert(reply !== null, 'the connection was closed');
  return reply.err === 0 ? String(readGetDataResponse(reply.body).data) : errorCodeName(reply.err);
}

export const SETTINGS = {
  reconfigEnabled: true,
  skipACL: 'yes',
  standaloneEnabled: false,
} as const;

/** Returns an ensemble of these servers. Others have these in their zoo.cfg, and themselves. */
export async function startWith(sids: readonly number[], count: number): Promise<EnsembleScript> {
  const script = EnsembleScript.make({
    voterCount: count,
    settings: SETTINGS,
    hasFiles: true,
    serversOf: (sid) => [...new Set([...sids, sid])].map((each) => line(each)),
  });
  for (const sid of sids) script.ensemble.member(sid).start();
  await script.until(() => sids.every((sid) => script.modeOf(sid) !== null));
  return script;
}

export function serve(script: EnsembleScript, sids: readonly number[]): Promise<void> {
  return script.until(() => sids.every((sid) => script.modeOf(sid) !== null));
}
