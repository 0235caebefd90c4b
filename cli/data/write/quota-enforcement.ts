import type { OkapiClient } from '../../../client/okapi-client.ts';
import type { KeyName } from '../../../config/keys/keys.ts';
import { addressText } from '../../../health/address.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { nameOf } from '../../../health/learned-ensemble.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import type { Target } from '../../command/context.ts';
import { dataIfReadable } from './warnings.ts';

/** Why limits have no effect, or may have none, with the remedy. */
export type Unenforced = { readonly isCertain: boolean; readonly text: string };

const REMEDY = 'set enforceQuota=true in the zoo.cfg of every member, and reload them';

/**
 * Resolves with null if hard limits hold whichever member leads. It needs no credentials: the
 * server of the session tells its own setting, and the leader names the keys that differ.
 */
export async function whyUnenforced(
  client: OkapiClient,
  { servers }: Pick<Target, 'servers'>,
): Promise<Unenforced | null> {
  const { enforcesQuota } = await client.getFeatures();
  const address = client.endpoint;
  const own = address === null ? 'the server' : addressText(address);
  if (enforcesQuota === false)
    return { isCertain: true, text: `${own} has enforceQuota=false; ${REMEDY}` };
  const unknown = new Set(enforcesQuota === null ? [own] : []);
  // A standalone server lists no members.
  if (address !== null && (await dataIfReadable(client, CONFIG_PATH))?.length !== 0) {
    const { members, leader, witnesses, differences } = await learnEnsemble(
      { named: [address] },
      servers,
    );
    // Only the leader checks quotas.
    const candidates = members.filter(
      (it) => it.line?.role !== 'observer' && !witnesses.has(it.id),
    );
    const different = differences.filter(({ key }) => key === ('enforceQuota' satisfies KeyName));
    if (candidates.some(({ id }) => different.some((it) => it.id === id)))
      return { isCertain: true, text: `only some members have enforceQuota=true; ${REMEDY}` };
    const report = leader?.report;
    const compared = report?.learners.filter(({ instance }) => instance !== null) ?? [];
    const others = candidates.filter(
      (it) =>
        nameOf(it) !== own && it.id !== report?.id && !compared.some(({ id }) => id === it.id),
    );
    for (const name of members.length === 0 ? ['the other members'] : others.map(nameOf))
      unknown.add(name);
  }
  if (unknown.size === 0) return null;
  const text = `the setting of ${[...unknown].join(', ')} is unknown; check that the zoo.cfg of every member has enforceQuota=true`;
  return { isCertain: false, text };
}
