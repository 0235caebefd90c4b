import { QuorumConfig, QuorumConfigError } from '../election/membership/quorum-config.ts';
import { compareInt64, equalInt64, INT64_ZERO, int64ToHex } from '../protocol/int64.ts';
import { isLostContent } from '../storage/disk/disk-full.ts';
import { Findings } from './config-error.ts';
import type { EnsembleConfig } from './config-type.ts';
import { type DeclaredConfig, hasAddressesOf, readSizeSource } from './declared-config.ts';
import { nextFileOf } from './dynamic-config.ts';
import { type Members, readMembers } from './read-members.ts';
import type { Settings } from './settings.ts';
import {
  electionAddressesOf,
  isLaterFormat,
  parseStoredMembers,
  type StoredMembers,
} from './stored-members.ts';

/** The file `members` of a data directory: its text, or the error of reading it. */
export type MembersFile = { readonly path: string; readonly content: string | Error };

/** Files that can contain members, besides zoo.cfg. Each is null if it does not exist. */
export type MemberSources = {
  /** Name of zoo.cfg, for messages. */
  readonly file: string | null;
  /** Text of the file that `dynamicConfigFile` names. */
  readonly dynamicText: string | null;
  /** Text of `zoo.cfg.dynamic.next`. */
  readonly proposedText: string | null;
  readonly membersFile: MembersFile | null;
};

/** The members with which a server starts, and where they are from. */
export type ChosenMembers = Members &
  Pick<
    EnsembleConfig,
    'proposed' | 'stored' | 'overridden' | 'damagedMembers' | 'replacedVoters'
  > & {
    readonly declared?: DeclaredConfig;
  };

/**
 * Chooses between the members in zoo.cfg, or in its `dynamicConfigFile`, and those that are stored
 * with the data. The later version counts. Server lines without a version count only until reconfig
 * or `okapi recover` has changed the members: a deployment tool may write its first zoo.cfg again,
 * with which replaced servers would form a second ensemble.
 *
 * deviates: Apache's server takes zoo.cfg in any case.
 */
export function chooseMembers(sources: MemberSources, settings: Settings): ChosenMembers {
  const { file, dynamicText, membersFile } = sources;
  const content = membersFile?.content ?? null;
  const stored =
    typeof content === 'string' ? parseStoredMembers(content) : (content?.message ?? null);
  if (typeof stored === 'string') {
    return withoutStored(membersFile!, stored, sources, settings);
  }
  if (settings.value('declaredSize') !== null) {
    return fromDeclared(readMembers(settings, dynamicText), stored, settings);
  }
  const committed = stored?.committed ?? null;
  if (membersFile === null || stored === null || committed === null) {
    return fromFile(readMembers(settings, dynamicText), stored, sources, settings);
  }
  const { path } = membersFile;
  const place = { source: file, line: null };
  const isChangeable = settings.value('reconfigEnabled');
  const fromData = (quorum: QuorumConfig | null): ChosenMembers => ({
    servers: [...committed.servers.values()],
    quorum: committed,
    proposed: isChangeable ? laterThan(committed, stored.proposed) : null,
    stored,
    overridden: { quorum },
  });
  const dynamicFile = settings.value('dynamicConfigFile');
  if (dynamicFile !== null && dynamicText === null) {
    const text = `dynamicConfigFile=${dynamicFile} cannot be read, so the members in ${path} are used`;
    settings.findings.warn('STORED_MEMBERS', place, 'dynamicConfigFile', text);
    return fromData(null);
  }

  const given = readMembers(settings, dynamicText);
  const inFile = (kept: StoredMembers): ChosenMembers => fromFile(given, kept, sources, settings);
  const byVersion = compareInt64(given.quorum?.version ?? INT64_ZERO, committed.version);
  // Apache's server has run on this data since.
  if (byVersion > 0) return inFile({ ...stored, proposed: null });
  if (given.quorum?.withVersion(committed.version).text === committed.text) {
    return byVersion === 0 || !isChangeable ? inFile(stored) : fromData(given.quorum);
  }
  const learned = `the members that this server has last learned (${summaryOf(committed)})`;
  if (byVersion === 0 || ![committed, stored.proposed].some(isResultOfChange)) {
    const text = `the server lines differ from ${learned}, and replace them; make them equal on all servers`;
    // Without reconfigEnabled, the stored members are not updated, and the warning would remain.
    if (isChangeable) settings.findings.warn('STORED_MEMBERS', place, 'server.N', text);
    const replacedVoters = [committed, stored.proposed].flatMap((it) => [...(it?.voters ?? [])]);
    const chosen = inFile(byVersion === 0 ? stored : { ...stored, committed: null });
    return isChangeable ? { ...chosen, replacedVoters } : chosen;
  }
  const remedy = `to use the server lines instead, stop all members, and remove ${path} on each`;
  if (!hasKnownAddress(given, stored)) {
    // A copy of the data must not join the ensemble that it was taken from.
    const text = `no server line has an address of ${learned}, so the data may be that of another ensemble; check dataDir, or remove ${path} to use it with this configuration`;
    settings.findings.error('CONFLICT', place, 'server.N', text);
    return inFile(stored);
  }
  const text = `the server lines are ignored, because they differ from ${learned}; change members with okapi member; ${remedy}`;
  settings.findings.warn('STORED_MEMBERS', place, 'server.N', text);
  return fromData(given.quorum);
}

/** With `declaredSize`, the server lines only list who can be a member. */
function fromDeclared(
  given: Members,
  stored: StoredMembers | null,
  settings: Settings,
): ChosenMembers {
  // As in stored members, several addresses of a server are sorted.
  const lines = given.quorum && QuorumConfig.parse(given.quorum.text);
  const source = readSizeSource(lines, settings);
  const chosen = { ...given, quorum: lines, proposed: null, stored, overridden: null };
  if (source === null || lines === null) return chosen;
  const committed = stored?.committed ?? null;
  // A copy of the data must not join the ensemble that it was taken from.
  const knowsMembers = committed !== null && hasAddressesOf(committed, lines);
  const declared = { source, lines, knowsMembers };
  if (!knowsMembers) return { ...chosen, declared };
  const proposed = laterThan(committed, stored?.proposed ?? null);
  // The first leader has only given the members a version.
  const isNamed = proposed !== null && !isResultOfChange(proposed) && proposed.equals(committed);
  return isNamed
    ? { ...chosen, declared, quorum: proposed }
    : { ...chosen, declared, quorum: committed, proposed };
}

/**
 * Returns the members of a server that cannot read its stored ones. It starts without a damaged
 * file if the others tell it the members, or if its data can show that zoo.cfg is up to date.
 */
function withoutStored(
  { path, content }: MembersFile,
  why: string,
  sources: MemberSources,
  settings: Settings,
): ChosenMembers {
  const problem = `cannot read the members that this server has last learned: ${why}`;
  const refusal = `${problem}; copy the file from another member, or write the lines of the present members into zoo.cfg and remove it`;
  const place = { source: path, line: null };
  const chosen = chooseMembers({ ...sources, membersFile: null }, settings);
  const isDamaged = typeof content === 'string' ? !isLaterFormat(content) : isLostContent(content);
  const isRepairable = isDamaged && settings.value('selfRepair');
  const isCopy = settings.value('reconfigEnabled') && chosen.quorum !== null;
  if (!isRepairable || !(chosen.declared || isCopy)) {
    settings.findings.error('UNREADABLE', place, 'server.N', refusal);
    return chosen;
  }
  const source = chosen.declared
    ? 'the other servers'
    : 'the server lines, unless those are outdated';
  const text = `${problem}; it takes them from ${source}; check its disk`;
  settings.findings.warn('STORED_MEMBERS', place, 'server.N', text);
  return chosen.declared ? chosen : { ...chosen, damagedMembers: `${path}: ${refusal}` };
}

/** Returns the members of zoo.cfg, with the change that is pending. */
function fromFile(
  { servers, quorum }: Members,
  stored: StoredMembers | null,
  sources: MemberSources,
  settings: Settings,
): ChosenMembers {
  const chosen = { servers, quorum, proposed: null, stored, overridden: null };
  if (quorum === null || !settings.value('reconfigEnabled')) return chosen;
  const isStoredCurrent = stored !== null && isOf(stored, quorum);
  const inNextFile =
    isStoredCurrent || stored?.proposed
      ? readUnlogged(sources)
      : readProposed(sources, settings.findings);
  const ofData = laterThan(quorum, stored?.proposed ?? null);
  const proposed = laterThan(ofData ?? quorum, inNextFile) ?? ofData;
  if (settings.value('dynamicConfigFile') !== null) return { ...chosen, proposed };
  // The first leader has only given the server lines a version. As in Apache's server, other
  // differences do not count: an operator has changed the lines since.
  return proposed?.equals(quorum) === true ? { ...chosen, quorum: proposed } : chosen;
}

/** Whether the stored members have the version of `quorum`. */
function isOf({ committed }: StoredMembers, quorum: QuorumConfig): boolean {
  return committed !== null && equalInt64(committed.version, quorum.version);
}

/**
 * Returns the change in `zoo.cfg.dynamic.next` for a server whose stored members are current.
 * Apache's server may have written the file since, but it can also be outdated, if its directory
 * has become read-only. For the change of a transaction, the log decides that (see Membership). So
 * the file counts only if it has no transaction.
 */
function readUnlogged(sources: MemberSources): QuorumConfig | null {
  const proposed = readProposed(sources, new Findings());
  return isResultOfChange(proposed) ? null : proposed;
}

function readProposed(
  { file, proposedText }: MemberSources,
  findings: Findings,
): QuorumConfig | null {
  try {
    return proposedText === null ? null : QuorumConfig.parse(proposedText);
  } catch (error) {
    if (!(error instanceof QuorumConfigError)) throw error;
    const place = { source: nextFileOf(file ?? ''), line: null };
    const remedy = 'restore the file, or remove it if all members have the same dynamicConfigFile';
    findings.error('BAD_VALUE', place, 'server.N', `${error.message}; ${remedy}`);
    return null;
  }
}

function laterThan(quorum: QuorumConfig, proposed: QuorumConfig | null): QuorumConfig | null {
  return proposed !== null && compareInt64(proposed.version, quorum.version) > 0 ? proposed : null;
}

/** The version that a first leader gives the lines of zoo.cfg has the counter 0; no other has. */
function isResultOfChange(config: QuorumConfig | null): boolean {
  return config !== null && config.version.lo !== 0;
}

function hasKnownAddress(given: Members, { committed, firstAddresses }: StoredMembers): boolean {
  const known = new Set([...firstAddresses, ...electionAddressesOf(committed?.servers.values())]);
  return electionAddressesOf(given.servers).some((address) => known.has(address));
}

function summaryOf({ servers, version }: QuorumConfig): string {
  return `servers ${[...servers.keys()].join(', ')}; version ${int64ToHex(version)}`;
}
