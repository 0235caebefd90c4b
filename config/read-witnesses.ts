import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../election/membership/server-id.ts';
import type { Config } from './config-type.ts';
import type { Settings } from './settings.ts';

/**
 * Reads `witness`: the ids of the servers that vote without data, separated by commas.
 *
 * @param quorum null for a standalone server, for which only the form of the value is checked
 */
export function readWitnesses(
  quorum: QuorumConfig | null,
  settings: Settings,
): ReadonlySet<ServerId> {
  const text = settings.get('witness')?.text;
  const witnesses = new Set<ServerId>();
  if (text === undefined) return witnesses;
  for (const part of text.split(',').map((it) => it.trim())) {
    if (!/^\d{1,15}$/.test(part)) {
      const message = `witness=${text} is not accepted; write the id of a server, as in witness=3`;
      settings.error('BAD_VALUE', 'witness', message);
      return witnesses;
    }
    witnesses.add(toServerId(Number(part)));
  }
  if (quorum === null) return witnesses;
  const unknown = [...witnesses].find((id) => !quorum.voters.has(id));
  if (unknown !== undefined) {
    const message = `witness=${text}: server.${unknown} has no vote here; it has one when reconfig makes it a participant`;
    settings.warn('UNSAFE', 'witness', message);
  }
  if ([...quorum.voters].every((id) => witnesses.has(id))) {
    const message = `witness=${text} leaves no participant with data, so none could lead; remove an id`;
    settings.error('CONFLICT', 'witness', message);
  }
  return witnesses;
}

/** Returns whether a server votes without data. */
export function isWitness({ ensemble, serverId }: Pick<Config, 'ensemble' | 'serverId'>): boolean {
  return serverId !== null && ensemble?.witnesses.has(toServerId(serverId)) === true;
}
