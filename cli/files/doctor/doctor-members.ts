import type { Config } from '../../../config/config.ts';
import { compareSettings, sharedSettingsOf } from '../../../config/shared-settings.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { referenceOf } from '../../../health/assess-health.ts';
import { waitsOf } from '../../../health/declared-state.ts';
import {
  differenceText,
  SAME_VALUE_REMEDY,
  valueText,
  WITHHELD_FLAGS,
} from '../../../health/difference-text.ts';
import type { ProbePorts } from '../../../health/ensemble-ports.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { withholdsKeeperFlags } from '../../../health/learned-ensemble.ts';
import type { ToolMachine } from '../../command/disk-ports.ts';
import { hintsOfConfig } from '../../connect/members/read-hints.ts';
import { clientEndpointOf } from '../../connect/tls/client-endpoint.ts';
import type { Diagnosis } from './diagnosis.ts';

/** Reports settings that differ from those of the members that run, and what these wait for. */
export async function examineMembers(
  config: Config | null,
  machine: Pick<ToolMachine, 'askWord' | 'askSettings'>,
  diagnosis: Diagnosis,
): Promise<void> {
  const place = config === null ? null : clientEndpointOf(config);
  if (config === null || config.ensemble === null || place === null) return;
  const { tls } = place;
  const ports: ProbePorts = {
    usesTls: tls !== null,
    askWord: async (address, word) =>
      (await machine.askWord({ ...address, tls }, word)) ?? {
        kind: 'failed',
        reason: 'does not answer',
      },
    // The doctor writes nothing, and a session reveals no settings.
    askSession: async () => null,
  };
  const hints = hintsOfConfig(config, { file: config.file ?? 'zoo.cfg', usesTls: ports.usesTls });
  const ensemble = await learnEnsemble(hints, ports);
  const { members, leader, differences } = ensemble;
  for (const what of waitsOf(ensemble)) {
    diagnosis.warn({
      topic: 'members',
      what,
      remedy: 'follow the progress with okapi status --watch',
    });
  }
  if (withholdsKeeperFlags({ members })) diagnosis.warn({ topic: 'clickhouse', ...WITHHELD_FLAGS });
  const ownId = config.serverId === null ? null : toServerId(config.serverId);
  // The process of this server can still have an earlier zoo.cfg.
  const others = members.filter(({ id }) => id !== ownId);
  const otherLeader = leader?.id === ownId ? null : leader;
  const serving = others.flatMap((it) => (it.state === 'serves' && it.probeResult) || []);
  const reference =
    referenceOf(others, otherLeader) ?? [otherLeader, ...serving].find((it) => it?.report) ?? null;
  const told =
    reference &&
    (reference.settings ?? (await machine.askSettings({ ...reference.address, tls }))?.settings);
  if (told === undefined) {
    diagnosis.note({
      topic: 'members',
      what: 'the settings are not compared',
      remedy:
        'run the doctor as the user of a running member, or add conf to 4lw.commands.whitelist',
    });
  }
  const ofFile = compareSettings(sharedSettingsOf(config), told ?? {});
  for (const { key, value, expected } of ofFile) {
    const what = `${key} is ${valueText(value)} here, but ${valueText(expected)} on server ${reference?.id}`;
    diagnosis.warn({ topic: 'members', what, remedy: SAME_VALUE_REMEDY });
  }
  for (const difference of differences) {
    const concernsThis = difference.id === ownId || difference.reference === ownId;
    if (concernsThis && ofFile.some(({ key }) => key === difference.key)) continue;
    diagnosis.warn({
      topic: 'members',
      what: differenceText(difference),
      remedy: SAME_VALUE_REMEDY,
    });
  }
}
