import { readEpochIds } from '../../../backup/restore/new-history.ts';
import {
  conflictingEpoch,
  epochIdsUpTo,
  isAcrossRecovery,
  type Lineage,
} from '../../../election/membership/lineage.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import { compareInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { configIn } from '../../../server/replica/role/membership.ts';
import { lossOf, salvaged } from '../../../server/replica/store/damage.ts';
import { startEpochs } from '../../../storage/metadata/epoch-files.ts';
import { readEpochs, readMetadata } from '../../../storage/metadata/replica-metadata.ts';
import { validValue } from '../../../storage/metadata/stored.ts';
import { comparePositions } from '../../../storage/metadata/witness-files.ts';
import type { DiskPorts } from '../../command/disk-ports.ts';
import { clientEndpointOf } from '../../connect/tls/client-endpoint.ts';
import { loggedFacts } from '../../files/backup/restore-point.ts';
import { type DataSource, findDataSource } from '../../files/data-source.ts';
import { dataDirectoriesOf, loadData } from '../../files/load-data.ts';
import {
  type Answer,
  askClientPort,
  askMembers,
  type Position,
  type Question,
} from './ask-members.ts';

/** A server of an ensemble without a quorum whose data still exists. */
export type Survivor = Position & {
  /** Null if neither its configuration nor its `myid` tells it. */
  readonly id: ServerId | null;
  /** Path of its data or zoo.cfg, or its address. */
  readonly place: string;
  /** Time of its last transaction in ms since 1970; null if it is not known. */
  readonly ms: number | null;
  /** Null if the data is on another machine. */
  readonly source: DataSource | null;
  /** Whether its history is known to contain all that it has acknowledged. */
  readonly isComplete: boolean;
  /** Whether it knows of a loss, and so has no vote. */
  readonly isDamaged?: boolean;
  readonly lineage: Lineage | null;
};

/** Reasons for which a member contributes no data, with their texts. */
export const MISSING_REASONS = {
  /** It may still serve elsewhere. */
  NO_ANSWER: 'does not answer',
  DECLARED_LOST: 'was not asked, because of --lost',
  WITNESS: 'is a witness, and has no data',
  EMPTY: 'has no data',
  UNREADABLE:
    'cannot read its data, which may be the newest; first stop it, apply the remedy in its log, and name its dataDir',
  FOREIGN: 'has the data of another ensemble',
  UNTOLD: 'runs, but does not report how new its data is; name a copy of its dataDir',
} as const;

export type Missing = Pick<Survivor, 'id' | 'place'> & {
  readonly why: keyof typeof MISSING_REASONS;
};

export type SurvivorProbe = {
  /** The newest first, in the order in which an election prefers them. */
  readonly survivors: readonly Survivor[];
  readonly missing: readonly Missing[];
  /** Running witnesses, with what they have acknowledged. */
  readonly witnesses: readonly (Position & { readonly id: ServerId })[];
  /** Servers that run, may have data, and do not tell how new it is. */
  readonly untold: readonly ServerId[];
  /** The members that are committed for any of the servers. */
  readonly committed: readonly QuorumConfig[];
  /** Changes of the members that any of them knows, and that may be committed. */
  readonly proposed: readonly QuorumConfig[];
  /** Histories of the candidates that running servers vote for. */
  readonly votes: readonly Position[];
  /** Highest epoch that any of the servers has accepted or told of. */
  readonly highestEpoch: number;
};

/** A data directory on this machine. */
type Local = Survivor & {
  readonly acceptedEpoch: number;
  readonly committed: readonly QuorumConfig[];
  readonly proposed: readonly QuorumConfig[];
};

/**
 * Finds out how far the data of the survivors reaches.
 *
 * @param first the server that will begin the new ensemble
 * @param others further data directories, or client addresses of running servers
 * @throws CommandError if there may be a leader; RecoveryError, ConfigError, the disk's errors
 */
export async function probeSurvivors(
  first: Omit<Question, 'configs'> & { readonly place: string; readonly source: DataSource },
  others: readonly string[],
  ports: DiskPorts,
): Promise<SurvivorProbe> {
  const { ensemble } = first;
  const withChanges =
    first.source.config?.reconfigEnabled === true || ensemble.declared?.knowsMembers === true;
  const locals = [
    await localIn(
      first.source,
      { place: first.place, id: toServerId(first.own.id), withChanges },
      ports,
    ),
  ];
  const addresses = others.filter((place) => /^[^/]+:\d{1,5}$/.test(place));
  for (const place of others.filter((it) => !addresses.includes(it))) {
    const source = await findDataSource(place, { systemProperties: new Map() }, ports);
    const myid = (await ports.readText(`${source.dataDir}/myid`))?.trim() ?? '';
    const id = /^\d{1,15}$/.test(myid) ? toServerId(Number(myid)) : null;
    locals.push(await localIn(source, { place, id, withChanges }, ports));
  }
  const configs = locals.flatMap(({ committed, proposed }) => [...committed, ...proposed]);
  const answers = [...(await askMembers({ ...first, configs }, ports))];
  const tls = (first.source.config && clientEndpointOf(first.source.config))?.tls ?? null;
  for (const place of addresses) {
    if (answers.some((it) => it.place === place && it.position !== null)) continue;
    answers.push(await askClientPort({ ...addressOf(place), tls }, ports));
  }
  return sorted(locals, answers, ensemble.witnesses);
}

/** Separates the servers that have data of the ensemble from the others. */
function sorted(
  locals: readonly Local[],
  answers: readonly Answer[],
  witnessIds: ReadonlySet<ServerId>,
): SurvivorProbe {
  const isWitness = (id: ServerId | null): id is ServerId => id !== null && witnessIds.has(id);
  const told = answers.flatMap(
    ({ id, place, position, isExact, lineage, mayHaveLost, damage }): Survivor[] =>
      position === null
        ? []
        : [
            {
              id,
              place,
              ...position,
              ms: null,
              source: null,
              isComplete: isExact && !mayHaveLost && !damage,
              isDamaged: Boolean(damage),
              lineage,
            },
          ],
  );
  const all = [...locals, ...told];
  const withData = all.filter((it) => !isWitness(it.id) && compareInt64(it.zxid, INT64_ZERO) > 0);
  const reference = withData.find(({ lineage }) => lineage?.hasZnodes !== false) ?? withData[0];
  const foreign = all.filter((it) => reference !== undefined && isForeign(it, reference));
  const isOfEnsemble = ({ place }: { readonly place: string }): boolean =>
    !foreign.some((it) => it.place === place);
  const survivors = withData.filter(isOfEnsemble).sort(byAge);
  const whyUseless = (it: Survivor): Missing['why'] => {
    if (isWitness(it.id)) return 'WITNESS';
    return isOfEnsemble(it) ? 'EMPTY' : 'FOREIGN';
  };
  const unknown = answers.filter(
    ({ id, position }) => position === null && (id === null || !all.some((it) => it.id === id)),
  );
  const whyUnknown = ({ id, absence, lineage, damage }: Answer): Missing['why'] => {
    if (isWitness(id)) return 'WITNESS';
    if (absence !== null) return absence;
    if (damage) return 'UNREADABLE';
    return isEmpty(lineage) ? 'EMPTY' : 'UNTOLD';
  };
  const missing = [
    ...all.filter((it) => !survivors.includes(it)).map((it) => ({ ...it, why: whyUseless(it) })),
    ...unknown.map((it) => ({ ...it, why: whyUnknown(it) })),
  ].map(({ id, place, why }) => ({ id, place, why }));
  const [ownLocals, ownAnswers] = [locals.filter(isOfEnsemble), answers.filter(isOfEnsemble)];
  const committed = [
    ...(locals[0]?.committed ?? []),
    ...ownLocals.flatMap((it) => it.committed),
    ...ownAnswers.flatMap(({ members }) => members ?? []),
  ];
  const proposed = ownLocals.flatMap((it) => it.proposed);
  return {
    survivors,
    missing,
    witnesses: told
      .filter((it) => it.isComplete && it.lineage?.hasZnodes === true && isOfEnsemble(it))
      .flatMap(({ id, epoch, zxid }) => (isWitness(id) ? [{ id, epoch, zxid }] : [])),
    untold: missing.flatMap(({ id, why }) => (id !== null && why === 'UNTOLD' ? [id] : [])),
    committed,
    proposed,
    votes: ownAnswers.flatMap(({ vote }) => vote ?? []),
    highestEpoch: Math.max(
      ...locals.map(({ acceptedEpoch }) => acceptedEpoch),
      ...[...told, ...answers.flatMap(({ vote }) => vote ?? [])].map(lastEpochOf),
      ...[...committed, ...proposed].map(({ version }) => version.hi),
    ),
  };
}

function isEmpty(lineage: Lineage | null): boolean {
  return lineage !== null && !lineage.hasZnodes;
}

function isForeign(server: Survivor, reference: Survivor): boolean {
  const epoch = lastEpochOf(server);
  if (epoch > 0 && isAcrossRecovery(epoch, lastEpochOf(reference))) return true;
  if (server.lineage === null || reference.lineage === null) return false;
  return conflictingEpoch(server.lineage, reference.lineage) !== null;
}

function lastEpochOf({ epoch, zxid }: Position): number {
  return Math.max(epoch, zxid.hi);
}

/** @param withChanges whether the ensemble can have been changed by reconfig */
async function localIn(
  source: DataSource,
  { place, id, withChanges }: Pick<Survivor, 'place' | 'id'> & { readonly withChanges: boolean },
  ports: DiskPorts,
): Promise<Local> {
  const { database, files } = await loadData(source, ports, {
    placesHold: false,
    withoutDigest: true,
  });
  const { lastProcessedZxid: zxid, hasZnodes } = database;
  const { snapDir } = dataDirectoriesOf(source);
  const { current, accepted } = startEpochs(await readEpochs(snapDir, ports.disk), zxid);
  const ids = await readEpochIds(snapDir, ports.disk);
  const ensemble = source.config?.ensemble ?? null;
  const metadata = await readMetadata(snapDir, ports.disk);
  const found = { error: null, zxid, hasFiles: true };
  const inspection = { found, metadata, writes: 'log', hasRemains: false } as const;
  const isDamaged = Boolean(lossOf(inspection) ?? validValue(metadata.repairs)?.pending);
  const logged = withChanges ? configIn(database.tree) : null;
  return {
    id,
    place,
    epoch: isDamaged ? validValue(salvaged(inspection).currentEpoch)! : current,
    acceptedEpoch: accepted,
    zxid,
    ms: (await loggedFacts(zxid, { source, ports }))?.ms ?? null,
    source,
    // Without logs, it may be a backup, or the logs are in a directory that was not named.
    isDamaged,
    isComplete:
      !isDamaged &&
      files.logs.length > 0 &&
      source.config?.forceSync !== false &&
      ensemble?.declared?.knowsMembers !== false,
    lineage: { hasZnodes, epochIds: epochIdsUpTo(ids, current) },
    committed: ensemble === null ? [] : [ensemble.quorum],
    proposed: [ensemble?.proposed, logged].flatMap((it) => (it && it.version.hi > 0 ? [it] : [])),
  };
}

function addressOf(place: string): { readonly host: string; readonly port: number } {
  const colon = place.lastIndexOf(':');
  return {
    host: place.slice(0, colon).replace(/^\[(.*)\]$/, '$1'),
    port: Number(place.slice(colon + 1)),
  };
}

/** Orders survivors, the newest first. Of equal ones, those come first whose data is here. */
function byAge(a: Survivor, b: Survivor): number {
  return comparePositions(b, a) || Number(a.source === null) - Number(b.source === null);
}
