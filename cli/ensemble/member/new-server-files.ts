import { HIDDEN } from '../../../config/given-settings.ts';
import { asAscii } from '../../../config/properties.ts';
import { type SettingValues, SHARED_SETTINGS } from '../../../config/shared-settings.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import { formatServerLine, type ServerLine } from '../../../election/membership/server-line.ts';
import { folderOf } from '../../../lib/file-path.ts';
import { scriptWord } from '../../../lib/text/shell-word.ts';
import { asListed, isOnSameHost } from './new-member.ts';

/** Files that a new server needs before its first start. */
export type NewServerFiles = {
  readonly zooCfg: string;
  /** Name of that file in the printed commands. */
  readonly fileName: string;
  readonly dataDir: string;
  readonly myid: string;
  /** What the operator has to add or check by hand. */
  readonly remarks: readonly string[];
};

export type NewServerFacts = {
  readonly own: ServerLine;
  /** Voters without data. */
  readonly witnesses: readonly ServerId[];
  /** Shared settings of the members, as far as they are known. */
  readonly settings: SettingValues;
  /** Data directories of the members, as far as they are known. */
  readonly memberDirs: readonly string[];
  /** Null to derive it from those. */
  readonly dataDir: string | null;
};

/** Keys without which no member starts, with Apache's recommended values. */
const USUAL: SettingValues = { tickTime: '2000', initLimit: '10', syncLimit: '5' };
const DEFAULT_DATA_DIR = '/var/lib/okapi';
/** What a zoo.cfg has for the shared settings that stand for a port. */
const KEYS_OF: SettingValues = {
  clientPort: 'secureClientPort (without a clientPort)',
  'admin.serverAddress': 'admin.*',
  'metricsProvider.httpHost': 'metricsProvider.*',
};

/**
 * Returns the files of a server that joins an ensemble. Its own line is the only one of a server
 * that is not a member, so that new servers cannot form an ensemble of their own.
 */
export function newServerFiles(config: QuorumConfig, facts: NewServerFacts): NewServerFiles {
  const { own, witnesses, settings, memberDirs } = facts;
  const others = [...config.servers.values()].filter(({ id }) => id !== own.id);
  const sharesHost = others.some((line) => isOnSameHost(line, own));
  const usualDir = memberDirs[0] ?? DEFAULT_DATA_DIR;
  const dataDir =
    facts.dataDir ?? (sharesHost ? unusedDirectory(usualDir, own, memberDirs) : usualDir);
  const values: SettingValues = {
    ...USUAL,
    ...settings,
    reconfigEnabled: 'true',
    ...(config.voters.size === 1 ? { standaloneEnabled: 'false' } : {}),
    // The line of a member can still have the id of a removed witness, which this server may get.
    witness: witnesses.join(),
  };
  // With clickhouse.enabled, a missing extendedTypesEnabled would mean true.
  const needed = values['clickhouse.enabled'] === 'true' ? 'extendedTypesEnabled' : null;
  const set = SHARED_SETTINGS.filter(
    ({ key, omitted }) => key in values && (values[key] !== omitted || key === needed),
  );
  const byHand = set.filter(({ key, form }) => form === 'summary' || values[key] === HIDDEN);
  const remarks = remarksOn(
    settings,
    byHand.map(({ key }) => KEYS_OF[key] ?? key),
  );
  const listed = asListed(own, config);
  const unlisted = listed.client === null ? own.client : null;
  const zooCfg = [
    '# Add what the members have in common besides this: TLS, SASL, limits, ports for HTTP.',
    ...remarks.map((remark) => `# To do: ${remark}`),
    `dataDir=${asAscii(dataDir)}`,
    ...(unlisted ? [`clientPort=${unlisted.port}`] : []),
    ...(unlisted?.host ? [`clientPortAddress=${asAscii(unlisted.host)}`] : []),
    ...set.filter((it) => !byHand.includes(it)).map(({ key }) => `${key}=${asAscii(values[key]!)}`),
    ...[...others, listed].map((line) => `server.${line.id}=${asAscii(formatServerLine(line))}`),
    '',
  ].join('\n');
  const fileName = sharesHost ? `okapi-${own.id}.cfg` : 'zoo.cfg';
  return { zooCfg, fileName, dataDir, myid: `${own.id}\n`, remarks };
}

/**
 * Returns shell commands that write the files and start the server, to be pasted on its machine.
 * They do nothing if a file exists, or if the directory has the data of a server.
 */
export function scriptOf({ zooCfg, fileName, dataDir, myid }: NewServerFiles): readonly string[] {
  const [idFile, data] = [`${dataDir}/myid`, `${dataDir}/version-2`].map(scriptWord);
  const refusal = `nothing is written: ${fileName} exists here, or a server has used ${dataDir}; choose another place`;
  return [
    `if [ -e ${fileName} ] || [ -e ${idFile} ] || [ -e ${data} ]; then`,
    `  printf '%s\\n' ${scriptWord(refusal)} >&2; false`,
    'else',
    `  mkdir -p -- ${scriptWord(dataDir)} && echo ${myid.trim()} > ${idFile} &&`,
    `  cat > ${fileName} <<'END' && okapi start ./${fileName}`,
    ...zooCfg.trimEnd().split('\n'),
    'END',
    'fi',
  ];
}

function remarksOn(settings: SettingValues, byHand: readonly string[]): readonly string[] {
  const copy =
    byHand.length === 0 ? [] : [`copy ${byHand.join(', ')} from the zoo.cfg of a member`];
  if (settings['extendedTypesEnabled'] !== undefined) return copy;
  const guessed = (['tickTime', 'initLimit', 'syncLimit'] as const).filter(
    (key) => settings[key] === undefined,
  );
  const examples = [...guessed, 'extendedTypesEnabled', 'skipACL', 'superDigest', 'jute.maxbuffer'];
  return [
    `the members report their settings only to an administrator (--token-file); without that, before the start, copy from the zoo.cfg of a member those that must be equal, such as ${examples.join(', ')}`,
  ];
}

/** Returns a directory beside that of a member, which no member is known to have. */
function unusedDirectory(usual: string, { id }: ServerLine, taken: readonly string[]): string {
  let dir = `${folderOf(usual)}okapi-${id}`;
  while (taken.includes(dir)) dir += '-new';
  return dir;
}
