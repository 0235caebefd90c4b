import { parseIp } from '../ip-address.ts';
import type {
  BodyPattern,
  CheckConnection,
  CheckedUrl,
  CheckTimes,
  HealthCheck,
  HttpCheck,
  MiscCheck,
  ScriptUser,
} from '../model.ts';
import type { Section } from '../section.ts';
import type { NumberRange } from '../values/read-number.ts';
import { readCheckCommand, unchecked } from './build-checks.ts';

/** What the blocks around a check say for all checks. */
export type CheckDefaults = {
  readonly intervalMs: number;
  readonly connectTimeoutMs: number;
  readonly retry?: number | undefined;
  readonly delayBeforeRetryMs?: number | undefined;
  readonly virtualHost?: string | undefined;
  readonly warmupMs: number;
  readonly startsBad: boolean;
};

type CheckContext = {
  readonly defaults: CheckDefaults;
  /** Address and port of the real server. */
  readonly target: { readonly ip: string; readonly port: number };
  readonly user: ScriptUser | null;
};

const DAY = 86_400;
/** Seconds before something happens. */
export const DELAY: NumberRange = { min: 0, max: DAY, otherwise: 1 };
/** Seconds between two checks: without a pause, they would keep both machines busy. */
export const INTERVAL: NumberRange = { min: 0.1, max: DAY, otherwise: 60, outside: [0.1, DAY] };
/** Seconds for a reply. */
export const TIMEOUT: NumberRange = { min: 0.1, max: DAY, otherwise: 5, outside: [0.1, DAY] };
const PORT = { min: 0, max: 65_535, otherwise: 0 };
export const RETRIES: NumberRange = { min: 0, max: 1000, otherwise: 1 };
const DEFAULT_CODES: CheckedUrl['statusCodes'] = [[200, 299]];

/** Returns the checks of a real server. */
export function buildHealthChecks(server: Section, context: CheckContext): readonly HealthCheck[] {
  return [
    ...server.sections('TCP_CHECK').map(
      (section): HealthCheck => ({
        kind: 'tcp',
        ...readTimes(section, context),
        connection: readConnection(section, context, 0),
      }),
    ),
    ...server.sections('HTTP_GET').map((it) => buildHttpCheck(it, false, context)),
    ...server.sections('SSL_GET').map((it) => buildHttpCheck(it, true, context)),
    ...server.sections('SMTP_CHECK').map((section): HealthCheck => {
      // An old form has the address in a block of its own.
      const [host = section] = section.sections('host');
      return {
        kind: 'smtp',
        ...readTimes(section, context),
        connection: readConnection(host, context, 25),
        heloName: section.text('helo_name') ?? 'localhost',
      };
    }),
    ...server.sections('MISC_CHECK').flatMap((it) => buildMiscCheck(it, context) ?? []),
  ];
}

function buildHttpCheck(section: Section, isTls: boolean, context: CheckContext): HttpCheck {
  const virtualHost = section.text('virtualhost') ?? context.defaults.virtualHost ?? null;
  const urls = section.sections('url').map((url) => ({
    path: url.text('path') ?? '/',
    statusCodes: readCodes(url),
    digest: url.text('digest')?.toLowerCase() ?? null,
    pattern: readPattern(url),
    virtualHost: url.text('virtualhost') ?? virtualHost,
  }));
  const root = { path: '/', statusCodes: DEFAULT_CODES, digest: null, pattern: null, virtualHost };
  return {
    kind: 'http',
    isTls,
    serverName: isTls ? readServerName(section, virtualHost) : null,
    version: section.text('http_protocol') === '1.1' ? '1.1' : '1.0',
    ...readTimes(section, context, 3000),
    connection: readConnection(section, context, isTls ? 443 : 80),
    urls: urls.length === 0 ? [root] : urls,
  };
}

function readServerName(section: Section, virtualHost: string | null): string | null {
  if (section.has('sni_name')) return section.text('sni_name') ?? virtualHost;
  return section.flag('enable_sni') === true ? virtualHost : null;
}

function readCodes(url: Section): CheckedUrl['statusCodes'] {
  const line = url.last('status_code');
  const codes = (line?.values ?? []).flatMap((text) => {
    const [, first, last = first] = /^(\d{3})(?:-(\d{3}))?$/.exec(text) ?? [];
    return first === undefined ? [] : [[Number(first), Number(last)] as const];
  });
  if (line !== null && codes.length < Math.max(line.values.length, 1)) {
    url.diagnostics.warn(line.place, {
      what: `status_code ${line.rest} has an invalid code`,
      instead: codes.length === 0 ? '200-299 count' : 'the others count',
      remedy: 'write codes such as 200, or 200-299',
    });
  }
  return codes.length === 0 ? DEFAULT_CODES : codes;
}

function buildMiscCheck(section: Section, context: CheckContext): MiscCheck | null {
  const command = readCheckCommand(section, 'misc_path', context.user);
  if (command === null) {
    const remedy = 'add misc_path with a command in quotes';
    return unchecked(section, 'MISC_CHECK has no misc_path', remedy);
  }
  const defaults = { ...context.defaults, retry: context.defaults.retry ?? 0 };
  const times = readTimes(section, { ...context, defaults });
  return {
    kind: 'misc',
    ...times,
    command,
    timeoutMs: section.millis('misc_timeout', TIMEOUT) ?? times.intervalMs,
    isDynamic: section.flag('misc_dynamic') ?? false,
  };
}

function readTimes(
  section: Section,
  { defaults }: CheckContext,
  delayBeforeRetryMs = 1000,
): CheckTimes {
  const old = section.last('nb_get_retry');
  const word = section.has('retry') || old === null ? 'retry' : 'nb_get_retry';
  if (old !== null && !/^(?:HTTP|SSL)_GET/.test(section.title)) {
    section.diagnostics.warn(old.place, {
      what: `${section.title} has nb_get_retry, an old word of HTTP_GET`,
      instead: 'it counts as retry',
      keepalived: 'does not know it here',
      remedy: 'write retry',
    });
  }
  return {
    intervalMs: section.millis('delay_loop', INTERVAL) ?? defaults.intervalMs,
    retry: section.integer(word, RETRIES) ?? defaults.retry ?? 1,
    delayBeforeRetryMs:
      section.millis('delay_before_retry', DELAY) ??
      defaults.delayBeforeRetryMs ??
      delayBeforeRetryMs,
    warmupMs: section.millis('warmup', DELAY) ?? defaults.warmupMs,
    startsBad: section.flag('alpha') ?? defaults.startsBad,
    place: section.place,
  };
}

function readConnection(
  section: Section,
  { defaults, target }: CheckContext,
  /** Port of the protocol, for a server of all ports. */
  usualPort: number,
): CheckConnection {
  const ip = readIp(section, 'connect_ip') ?? target.ip;
  const port = section.integer('connect_port', PORT) ?? (target.port || usualPort);
  if (port === 0) {
    section.diagnostics.warn(section.place, {
      what: `the check of ${target.ip} has no port`,
      instead: 'it always fails, so the server gets no connections',
      remedy: 'add a line such as connect_port 80',
    });
  }
  return {
    ip,
    port,
    bindTo: readIp(section, 'bindto'),
    bindPort: section.integer('bind_port', PORT) ?? 0,
    connectTimeoutMs: section.millis('connect_timeout', TIMEOUT) ?? defaults.connectTimeoutMs,
  };
}

/** Returns an address; null if the word is absent or has none. */
function readIp(section: Section, word: string): string | null {
  const text = section.text(word);
  const address = text === null ? null : parseIp(text);
  if (text !== null && address === null) {
    section.diagnostics.warn(section.last(word)!.place, {
      what: `${word} ${text} is no address`,
      instead: 'the default counts',
      remedy: 'write an IP address',
    });
  }
  return address?.text ?? null;
}

/** Flags of JavaScript by the options of keepalived, which are those of PCRE. */
const REGEX_FLAGS: ReadonlyMap<string, string> = new Map([
  ['caseless', 'i'],
  ['multiline', 'm'],
  ['dotall', 's'],
  ['utf', 'u'],
  ['ucp', 'u'],
]);

/** Returns the `regex` of a block `url`; null if there is none that works. */
function readPattern(url: Section): BodyPattern | null {
  const source = url.text('regex');
  if (source === null) return null;
  const line = url.last('regex')!;
  const options = url.last('regex_options')?.values ?? [];
  const other = options.find((option) => !REGEX_FLAGS.has(option));
  if (other !== undefined) {
    url.diagnostics.warn(line.place, {
      what: `okapi vip does not support the regex option ${other}`,
      instead: 'the others count',
      remedy: `write the expression without it; there are ${[...REGEX_FLAGS.keys()].join(', ')}`,
    });
  }
  const flags = [...new Set(options.map((option) => REGEX_FLAGS.get(option) ?? ''))].join('');
  try {
    new RegExp(source, flags);
  } catch (error) {
    url.diagnostics.warn(line.place, {
      what: `regex ${source} is invalid: ${(error as Error).message}`,
      instead: 'any body is good',
      remedy: 'correct the expression',
    });
    return null;
  }
  return { source, flags, isForbidden: url.flag('regex_no_match') ?? false };
}
