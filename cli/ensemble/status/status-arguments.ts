import { parseConnectString } from '../../../client/connect-string.ts';
import type { SystemProperties } from '../../../config/config.ts';
import type { Address } from '../../../health/address.ts';
import { withSlashes } from '../../../lib/file-path.ts';
import type { Arguments } from '../../command/command.ts';
import { InvocationError } from '../../command/exit.ts';
import type { statusText } from './status-text.ts';

const DEFAULT_HOST = 'localhost';
const DEFAULT_PORT = 2181;
const DEFAULT_WATCH_SECONDS = 2;
const MAX_WATCH_SECONDS = 86_400;
/** Paths, and names of configuration files, whose endings no host name has. */
const CONFIG_FILE = /^[^,]*\/|^[^,]*\.(cfg|conf|properties|dynamic)(\.[^.]*)?$/;

/** What the command line of `okapi status` asks for. */
export type StatusOptions = {
  /** Addresses, or the path of a configuration file; null for the server of this machine. */
  readonly servers: readonly Address[] | string | null;
  /** Whether a single server stands for its ensemble. */
  readonly showsAll: boolean;
  readonly systemProperties: SystemProperties;
  readonly isJson: boolean;
  /** Interval of repetitions; null if there are none. */
  readonly watchMs: number | null;
};

/**
 * Reads the arguments of `okapi status`.
 *
 * @param preset the servers of a line that names none
 * @throws InvocationError
 */
export function statusOptions(
  args: Omit<Arguments<typeof statusText>, 'servers' | 'own'>,
  preset: string | null = null,
): StatusOptions {
  const [text, ...more] = args.operands;
  const option = args.server;
  if (text !== undefined && option !== null) {
    throw new InvocationError(`both ${text} and --server ${option} name servers; omit one`);
  }
  const named = text === undefined ? (option ?? preset) : null;
  if (more.length > 0) {
    throw new InvocationError(
      `too many arguments: ${more.join(' ')}; to ask several servers, write ${args.operands.join()}`,
    );
  }
  const watch = args.watch === '' ? DEFAULT_WATCH_SECONDS : args.watch;
  if (watch !== null && !(Number(watch) > 0 && Number(watch) <= MAX_WATCH_SECONDS)) {
    throw new InvocationError(`--watch ${watch}: expected seconds, as in --watch 5`);
  }
  return {
    servers: named === null ? operandServers(text) : addressesOf(named),
    showsAll: args.all,
    systemProperties: args.systemProperties,
    isJson: args.json,
    watchMs: watch === null ? null : Number(watch) * 1000,
  };
}

function operandServers(text: string | undefined): StatusOptions['servers'] {
  if (text === undefined) return null;
  return CONFIG_FILE.test(withSlashes(text)) && !text.includes('://') ? text : addressesOf(text);
}

/** Reads a list of addresses. As in a connect string, a path can follow, which is ignored. */
function addressesOf(text: string): readonly Address[] {
  if (text.includes('://')) return parseConnectString(text).endpoints;
  const addresses: Address[] = [];
  for (const part of text.replace(/\/.*$/, '').split(',')) {
    const address = addressOf(part.trim());
    if (address === null || (part.trim() === '' && text !== '')) {
      throw new InvocationError(
        `${part} is not host:port; write an IPv6 address in brackets, as in [::1]:2181`,
      );
    }
    addresses.push(address);
  }
  return addresses;
}

/** Returns null if the text is no address. A number is a port of this machine. */
function addressOf(text: string): Address | null {
  if (text.includes('=')) return parseConnectString(text).endpoints[0]!;
  const match = /^(?:\[([^\]]+)\]|([^:]*))(?::(\d{1,5}))?$/.exec(text);
  if (match === null || Number(match[3] ?? 0) > 65_535) return null;
  const name = match[1] ?? match[2]!;
  if (match[3] === undefined && /^\d{1,9}$/.test(name)) {
    return { host: DEFAULT_HOST, port: Number(name) };
  }
  return {
    host: name === '' ? DEFAULT_HOST : name,
    port: match[3] === undefined ? DEFAULT_PORT : Number(match[3]),
  };
}
