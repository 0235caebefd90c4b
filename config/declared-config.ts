import { isDeepStrictEqual } from 'node:util';
import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { listenHost } from '../election/membership/server-line.ts';
import type { Settings } from './settings.ts';

/** Where a server reads how many members its ensemble should have (`declaredSize`). */
export type SizeSource =
  | { readonly kind: 'number'; readonly size: number }
  | { readonly kind: 'file'; readonly path: string }
  | { readonly kind: 'statefulSet'; readonly name: string };

/** Settings of an ensemble that changes its own members. */
export type DeclaredConfig = {
  readonly source: SizeSource;
  /** All servers that can be members. A size declares the first ones. */
  readonly lines: QuorumConfig;
  /** Whether the members are stored with the data. If not, `quorum` is a placeholder. */
  readonly knowsMembers: boolean;
};

const KEY = 'declaredSize';
const FORMS = 'a number, the absolute path of a file with a number, or statefulset/<name>';

/**
 * Reads `declaredSize`, and refuses the keys that would decide on members or quorums besides it.
 * Returns null if it is absent or invalid.
 *
 * @param lines null if the server lines form no ensemble
 */
export function readSizeSource(lines: QuorumConfig | null, settings: Settings): SizeSource | null {
  const text = settings.value(KEY);
  if (text === null) return null;
  const refuse = (code: 'BAD_VALUE' | 'CONFLICT', why: string): null => {
    settings.error(code, KEY, `${KEY}=${text} ${why}`);
    return null;
  };
  if (lines === null) {
    return refuse('CONFLICT', 'needs two or more server lines; list every possible member');
  }
  const rivals = [
    ...(settings.value('reconfigEnabled') ? ['reconfigEnabled=true'] : []),
    ...(['dynamicConfigFile', 'witness', 'oraclePath'] as const).filter((it) => settings.value(it)),
    ...(lines.hasGroups ? ['groups and weights'] : []),
    ...(lines.voters.size < lines.servers.size ? ['observers'] : []),
  ];
  if (rivals.length > 0) {
    return refuse('CONFLICT', `cannot be combined with ${rivals.join(', ')}; remove either`);
  }
  for (const { id, addresses } of lines.servers.values()) {
    if (addresses.every(({ host }) => listenHost(host) !== null)) continue;
    const remedy = `write the host into server.${id}, and set quorumListenOnAllIPs=true`;
    return refuse('CONFLICT', `needs addresses that other servers can connect to; ${remedy}`);
  }
  const source = parseSizeSource(text);
  if (source === null) return refuse('BAD_VALUE', `is not accepted; write ${FORMS}`);
  if (source.kind === 'number' && (source.size < 1 || source.size > lines.servers.size)) {
    const remedy = `write 1 to ${lines.servers.size}, the number of server lines`;
    return refuse('BAD_VALUE', `is not accepted; ${remedy}`);
  }
  return source;
}

function parseSizeSource(text: string): SizeSource | null {
  if (/^\d+$/.test(text)) return { kind: 'number', size: Number(text) };
  if (/^([A-Za-z]:)?[/\\]/.test(text)) return { kind: 'file', path: text };
  const name = /^statefulset\/([a-z0-9][a-z0-9.-]*)$/.exec(text)?.[1];
  return name === undefined ? null : { kind: 'statefulSet', name };
}

/** Whether all members have the peer addresses of their server lines. */
export function hasAddressesOf(members: QuorumConfig, lines: QuorumConfig): boolean {
  return [...members.servers].every(([id, { addresses }]) =>
    isDeepStrictEqual(addresses, lines.servers.get(id)?.addresses),
  );
}
