import { type Command, invalid } from '../command.ts';
import type { ToolArguments } from '../tool/tool.ts';
import type { Address } from './member.ts';

const DEFAULT_HOST = 'localhost';
const DEFAULT_PORT = 2181;
const DEFAULT_WATCH_SECONDS = 2;
const MAX_WATCH_SECONDS = 86_400;
/** Paths, and names of configuration files, whose endings no host name has. */
const CONFIG_FILE = /^[^,]*\/|^[^,]*\.(cfg|conf|properties|dynamic)(\.[^.]*)?$/;

/** Returns the command of `okapi status` with these operands and options. */
export function statusCommand(words: readonly string[], args: ToolArguments): Command {
  const [text = DEFAULT_HOST, ...more] = words;
  if (more.length > 0) {
    const list = words.join(',');
    return invalid(`too many arguments: ${more.join(' ')}; to ask several servers, write ${list}`);
  }
  const servers = CONFIG_FILE.test(text) ? text : addressesOf(text);
  if (servers instanceof InvalidAddress) {
    return invalid(
      `${servers.text} is not host:port; write an IPv6 address in brackets, as in [::1]:2181`,
    );
  }
  const file = args.text('client-configuration');
  const access = file === null ? {} : { clientConfiguration: file };
  const isJson = args.flag('json');
  const watch = args.text('watch') ?? (args.flag('watch') ? DEFAULT_WATCH_SECONDS : null);
  if (watch !== null && !(Number(watch) > 0 && Number(watch) <= MAX_WATCH_SECONDS)) {
    return invalid(`--watch ${watch}: expected seconds, as in --watch 5`, 'status');
  }
  const showsAll = args.flag('all');
  const isPlain = words.length > 0 && !showsAll && !isJson && watch === null;
  if (typeof servers !== 'string' && servers.length === 1 && isPlain) {
    return { kind: 'status', ...servers[0]!, ...access };
  }
  const watchMs = watch === null ? null : Number(watch) * 1000;
  const { systemProperties } = args;
  return {
    kind: 'members',
    servers: words.length === 0 ? null : servers,
    systemProperties,
    ...access,
    showsAll,
    isJson,
    watchMs,
  };
}

class InvalidAddress {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Reads a list of addresses. As in a connect string, a path can follow, which is ignored. */
function addressesOf(text: string): readonly Address[] | InvalidAddress {
  const addresses: Address[] = [];
  for (const part of text.replace(/\/.*$/, '').split(',')) {
    const address = addressOf(part.trim());
    if (address === null || (part.trim() === '' && text !== '')) return new InvalidAddress(part);
    addresses.push(address);
  }
  return addresses;
}

/** Returns null if the text is no address. A number is a port of this machine. */
function addressOf(text: string): Address | null {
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
