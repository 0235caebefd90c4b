import { listenHost } from '../../election/membership/server-line.ts';
import { nearestName } from '../../lib/nearest-name.ts';
import { chooseMembers, type MemberSources } from '../choose-members.ts';
import type { Config } from '../config-type.ts';
import { FOUR_LETTER_WORDS, wordsAllowed } from '../four-letter-words.ts';
import type { GivenSetting } from '../given-settings.ts';
import { UNKNOWN_PORT } from '../myid.ts';
import type { Members } from '../read-members.ts';
import { readWitnesses } from '../read-witnesses.ts';
import { withSecurePort } from '../secure-port.ts';
import type { Settings } from '../settings.ts';
import { readAccess } from './build-access.ts';
import { readAudit } from './build-audit.ts';
import { readEnsemble } from './build-ensemble.ts';
import { readHttp } from './build-http.ts';
import { readKeeper, readLimits } from './build-limits.ts';
import { readClientTls, readStandbyTls } from './build-tls.ts';

/** Sources of a Config. */
export type ConfigSources = MemberSources & {
  readonly settings: Settings;
  readonly given: readonly GivenSetting[];
};

/** Builds a Config from the settings. If their `findings` then has errors, the result is invalid. */
export function buildConfig(sources: ConfigSources): Config {
  const { file, settings, given } = sources;
  const members = chooseMembers(sources, settings);
  const { servers, quorum } = members;
  const timeouts = readSessionTimeouts(settings);
  if (quorum === null) readWitnesses(null, settings);
  const hasTlsLines = servers.some(({ secureClient }) => secureClient !== undefined);
  const config: Config = {
    file,
    given,
    ...settings.fields(''),
    container: settings.fields('container.'),
    requestThrottle: settings.fields('requestThrottle.'),
    ...readDirectories(settings),
    ...readListener(file, settings, { ...members, hasTlsLines }),
    ...readLimits(settings),
    ...readAccess(settings, { isMember: quorum !== null, hasTlsLines }),
    ...timeouts,
    serverId: null,
    servers,
    peerType: settings.has('peerType') ? settings.value('peerType') : null,
    ensemble: quorum === null ? null : readEnsemble({ ...members, quorum }, settings),
    fourLetterWords: readFourLetterWords(settings),
    hasWordWhitelist: settings.has('4lw.commands.whitelist'),
    ...readKeeper(settings),
    audit: readAudit(settings),
    http: readHttp(settings),
  };
  // A standalone server needs no `myid` to find its line.
  return quorum === null ? withSecurePort(config, servers[0], settings.findings) : config;
}

function readDirectories(settings: Settings) {
  const dataDir = settings.value('dataDir') ?? '';
  if (dataDir === '') {
    const remedy = 'add dataDir=<directory for snapshots and myid>';
    settings.missing('dataDir', settings.placeOf('dataDir'), 'dataDir is missing', remedy);
  }
  if (!settings.value('forceSync')) {
    const text = 'forceSync=no: a power cut loses acknowledged writes; remove the line';
    settings.warn('UNSAFE', 'forceSync', text);
  }
  return { dataDir, dataLogDir: settings.value('dataLogDir') ?? dataDir };
}

function readSessionTimeouts(settings: Settings) {
  const tickTimeMs = settings.value('tickTime');
  const min = settings.value('minSessionTimeout');
  const max = settings.value('maxSessionTimeout');
  const minSessionTimeoutMs = min === -1 ? 2 * tickTimeMs : min;
  const maxSessionTimeoutMs = max === -1 ? 20 * tickTimeMs : max;
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    const place = settings.placeOf(min === -1 ? 'maxSessionTimeout' : 'minSessionTimeout');
    const note = (value: number, ticks: number): string =>
      value === -1 ? ` (${ticks} ticks)` : '';
    const text = `minSessionTimeout=${minSessionTimeoutMs}${note(min, 2)} is above maxSessionTimeout=${maxSessionTimeoutMs}${note(max, 20)}; lower the one or raise the other`;
    settings.findings.error('CONFLICT', place, 'minSessionTimeout', text);
  }
  return { minSessionTimeoutMs, maxSessionTimeoutMs };
}

function readListener(
  file: string | null,
  settings: Settings,
  { servers, quorum, hasTlsLines }: Members & { readonly hasTlsLines: boolean },
) {
  const port = settings.value('clientPort');
  const securePort = settings.value('secureClientPort');
  const secureAddress = settings.value('secureClientPortAddress');
  const address = settings.value('clientPortAddress');
  const fromLine = servers.length === 1 ? servers[0]!.client : null;
  // With several lines, only `myid` selects the one of this server.
  const isInLines =
    hasTlsLines || (quorum !== null && servers.some(({ client }) => client !== null));
  const isMissing = fromLine === null && !isInLines && securePort === null;
  if (!settings.has('clientPort') && (isMissing || address !== null)) {
    const place = settings.placeOf('clientPortAddress');
    const because = address === null ? '' : ' although clientPortAddress is given';
    settings.missing('clientPort', place, `clientPort is missing${because}`, 'add clientPort=2181');
  }
  if (secureAddress !== null && !settings.has('secureClientPort')) {
    // Apache ZooKeeper does not start either.
    const text = 'secureClientPort is missing although secureClientPortAddress is given';
    settings.missing(
      'secureClientPort',
      settings.placeOf('secureClientPortAddress'),
      text,
      'add secureClientPort=2281',
    );
  }
  const clientTls = readClientTls(settings);
  const mayGetTlsPort = hasTlsLines || (quorum !== null && settings.value('reconfigEnabled'));
  return {
    clientPort: port ?? fromLine?.port ?? (isInLines || securePort !== null ? UNKNOWN_PORT : 0),
    clientPortAddress:
      address === null ? (port === null ? (fromLine?.host ?? null) : null) : listenHost(address),
    secureClient:
      securePort === null
        ? null
        : { port: securePort, address: secureAddress && listenHost(secureAddress) },
    clientTls,
    ...(clientTls === null && mayGetTlsPort && { standby: readStandbyTls(file, settings) }),
  };
}

/**
 * Reads the allowed commands. `srvr` is always allowed, because zkServer.sh needs it, and `isro` if
 * clients can look for a writable server.
 */
function readFourLetterWords(settings: Settings): ReadonlySet<string> {
  const key = '4lw.commands.whitelist';
  if (!settings.has(key)) return new Set(wordsAllowed('by default'));
  const words = new Set(['srvr']);
  if (settings.value('readonlymode.enabled')) words.add('isro');
  for (const word of settings.value(key)) {
    if (word === '*') return new Set(FOUR_LETTER_WORDS);
    words.add(word);
    if ((FOUR_LETTER_WORDS as readonly string[]).includes(word)) continue;
    if (word === 'ftfl' && settings.value('clickhouse.enabled')) continue;
    const meant = nearestName(word, FOUR_LETTER_WORDS);
    const otherwise = /\s/.test(word) ? 'separate words by commas' : 'it has no effect';
    const hint = meant === undefined ? otherwise : `did you mean ${meant}?`;
    settings.warn('UNKNOWN_KEY', key, `${word} is not a four-letter word; ${hint}`);
  }
  return words;
}
