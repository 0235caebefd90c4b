import { isSrvName } from '../../client/connect-string.ts';
import { nearestName } from '../../lib/nearest-name.ts';
import type { Diagnostics } from './diagnostics.ts';
import type { OkapiSettings, VrrpInstance } from './model.ts';
import type { SourceLine } from './source-lines.ts';
import { type Statement, toStatement } from './statement.ts';

const CHOICES: ReadonlyMap<string, readonly string[]> = new Map([
  ['on_ensemble_loss', ['release', 'ask_peers']],
  ['smtp_tls', ['off', 'starttls', 'implicit']],
  ['fence', ['nftables', 'none']],
  ['notify', ['once', 'retry']],
]);
export const SRV_REMEDY = 'list the servers, or write one DNS name that has all their addresses';
const WORDS: readonly string[] = [
  'ensemble',
  'site',
  'smtp_user',
  'smtp_password_file',
  'metrics',
  'conflict_wait',
  ...CHOICES.keys(),
];
/** Port of servers that begin with TLS. */
const SMTPS_PORT = 465;

/** Returns the settings of the lines `@okapi WORD VALUE`. */
export function readOkapiSettings(
  lines: readonly SourceLine[],
  options: { readonly smtpPort: number; readonly diagnostics: Diagnostics },
): OkapiSettings {
  const values = new Map<string, string>();
  for (const { text, place } of lines) {
    const statement = toStatement(text, place);
    const value = statement === null ? null : checkedValue(statement, options.diagnostics);
    if (statement !== null && value !== null) values.set(statement.word, value);
  }
  const smtpUser = values.get('smtp_user') ?? null;
  // A password is never sent in plain text unless the file demands it.
  const withLogin = options.smtpPort === SMTPS_PORT ? 'implicit' : 'starttls';
  const defaultTls = smtpUser === null && options.smtpPort !== SMTPS_PORT ? 'off' : withLogin;
  return {
    ensemble: values.get('ensemble') ?? null,
    site: values.get('site') ?? '',
    onEnsembleLoss: values.get('on_ensemble_loss') === 'ask_peers' ? 'ask_peers' : 'release',
    notify: values.get('notify') === 'retry' ? 'retry' : 'once',
    smtpUser,
    smtpPasswordFile: values.get('smtp_password_file') ?? null,
    smtpTls: (values.get('smtp_tls') as OkapiSettings['smtpTls'] | undefined) ?? defaultTls,
    fence: values.get('fence') === 'none' ? 'none' : 'nftables',
    conflictWaitMs: waitTime(values.get('conflict_wait') ?? ''),
    metrics: metricsAddress(values.get('metrics') ?? ''),
  };
}

/** `ask_peers` needs an address of this machine, the addresses of its peers, and a password. */
export function canAskPeers({ unicastSourceIp, unicastPeers, password }: VrrpInstance): boolean {
  return unicastSourceIp !== null && unicastPeers.length > 0 && password !== null;
}

/**
 * Returns the address in texts such as `9165`, `10.0.0.1:9165` and `[::1]:9165`; otherwise null.
 */
function metricsAddress(text: string): OkapiSettings['metrics'] {
  const [, host = null, digits = ''] = /^(?:\[?([^[\]]+?)\]?:)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  return port > 0 && port < 65_536 ? { host, port } : null;
}

/** Returns the time in texts such as `10`, `2.5s` and `forever`; otherwise null. */
function waitTime(text: string): OkapiSettings['conflictWaitMs'] {
  if (text === 'forever') return text;
  return /^\d{1,6}(?:\.\d+)?s?$/.test(text) ? Math.round(Number.parseFloat(text) * 1000) : null;
}

function checkedValue({ word, values, place }: Statement, diagnostics: Diagnostics): string | null {
  const skip = (what: string, remedy: string): null => {
    diagnostics.warn(place, { what, instead: 'the line is skipped', remedy });
    return null;
  };
  if (!WORDS.includes(word)) {
    const meant = nearestName(word, WORDS);
    const known = `the words are ${WORDS.join(', ')}`;
    return skip(
      `@okapi ${word} is unknown`,
      meant === undefined ? known : `did you mean @okapi ${meant}?`,
    );
  }
  // Blanks after the commas of a list of servers do no harm.
  const value = word === 'ensemble' ? values.join('') : (values[0] ?? '');
  if (value === '') return skip(`@okapi ${word} has no value`, 'add the value');
  if (word === 'ensemble' && isSrvName(value)) {
    return skip(`@okapi ensemble ${value}: SRV records are not supported here`, SRV_REMEDY);
  }
  if (word === 'metrics' && metricsAddress(value) === null) {
    return skip(`@okapi metrics ${value} is no port`, 'write 9165, or 10.0.0.1:9165');
  }
  if (word === 'conflict_wait' && waitTime(value) === null) {
    return skip(
      `@okapi conflict_wait ${value} is no time`,
      'write seconds, such as 10, or forever',
    );
  }
  const choices = CHOICES.get(word);
  if (choices === undefined || choices.includes(value)) return value;
  return skip(`@okapi ${word} ${value} does not exist`, `choose ${choices.join(', ')}`);
}
