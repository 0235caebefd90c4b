import { nearestName } from '../../../lib/nearest-name.ts';
import type { Diagnostics } from '../diagnostics.ts';
import { parseIp, parsePrefixLength } from '../ip-address.ts';
import type { VirtualAddress } from '../model.ts';
import type { Statement } from '../statement.ts';

/** Options with a value. */
const VALUES: ReadonlySet<string> = new Set(
  'dev brd broadcast scope label peer preferred_lft'.split(' '),
);
/** Options without a value, and the word for `ip address`; null if there is nothing to pass on. */
const FLAGS: ReadonlyMap<string, string | null> = new Map([
  ['home', 'home'],
  ['-nodad', 'nodad'],
  ['nodad', 'nodad'],
  ['mngtmpaddr', 'mngtmpaddr'],
  ['noprefixroute', 'noprefixroute'],
  ['autojoin', 'autojoin'],
  ['no_track', null],
]);
/** A value that `ip -batch` and `nft` read as one word, and not as the start of another command. */
const ONE_WORD = /^[^\s"'#;\\{}]*$/;
/** Longest name of an interface or label in the kernel. */
const MAX_LABEL = 15;

/** Whether a word begins a new address, and is not the value of the option before it. */
export function isAddress(text: string, before: string): boolean {
  return !VALUES.has(before) && parseIp(text.split('/')[0]!) !== null;
}

/** Returns the address of a line such as `10.0.0.1/24 dev eth0 label eth0:1`; null if invalid. */
export function readVirtualAddress(
  line: Statement,
  instanceInterface: string | null,
  diagnostics: Diagnostics,
): VirtualAddress | null {
  const warn = (what: string, instead: string, remedy: string, keepalived?: string): void =>
    diagnostics.warn(line.place, { what, instead, remedy, keepalived: keepalived ?? null });
  const [written = '', prefix] = line.word.split('/');
  const ip = parseIp(written);
  if (ip === null) {
    warn(`${line.word} is no address`, 'it is skipped', 'write one such as 10.0.0.1/24');
    return null;
  }
  const longest = ip.family === 4 ? 32 : 128;
  const prefixLength = prefix === undefined ? longest : parsePrefixLength(prefix, ip.family);
  if (prefixLength === null) {
    warn(`${line.word} has no valid prefix length`, `/${longest} counts`, 'write one such as /24');
  }
  const options = new Map<string, string>();
  const flags: string[] = [];
  const known = [...VALUES, ...FLAGS.keys()];
  for (let at = 0; at < line.values.length; at++) {
    const option = line.values[at]!;
    const value = line.values[at + 1];
    if (option === 'use_vmac') {
      const instead = `the address has the MAC address of its interface`;
      warn(
        'okapi vip does not support use_vmac',
        instead,
        'remove the word',
        'creates an interface',
      );
    } else if (VALUES.has(option) && value !== undefined) {
      options.set(option === 'broadcast' ? 'brd' : option, value);
      at++;
    } else if (FLAGS.has(option)) flags.push(option);
    else if (VALUES.has(option)) {
      warn(`${option} has no value`, 'it is skipped', 'add the value', 'drops the address');
    } else {
      const meant = nearestName(option, known);
      const remedy = meant === undefined ? `use ${known.join(', ')}` : `did you mean ${meant}?`;
      warn(`${option} is unknown after an address`, 'it is skipped', remedy);
      // What follows is its value.
      if (value !== undefined && !known.includes(value)) at++;
    }
  }
  const device = options.get('dev') ?? instanceInterface;
  if (device === null) {
    warn(`${line.word} has no interface`, 'it is skipped', 'add dev with the interface');
    return null;
  }
  const unsafe = [device, ...options.values()].find((value) => !ONE_WORD.test(value));
  if (unsafe !== undefined) {
    const remedy = 'remove blanks, quotes and the signs # ; \\ { }';
    warn(`"${unsafe}" is no value for an address`, `${line.word} is skipped`, remedy);
    return null;
  }
  if (flags.includes('-nodad') && ip.family === 6) {
    diagnostics.note(line.place, {
      what: '-nodad asks for duplicate address detection',
      instead:
        'there is none: the lease excludes duplicates, and each move would take a second more',
    });
  }
  const lifetime = options.get('preferred_lft');
  return {
    ip: ip.text,
    family: ip.family,
    prefixLength: prefixLength ?? longest,
    device,
    label: ip.family === 4 ? checkLabel(options.get('label') ?? null, device, warn) : null,
    scope: ip.family === 4 ? (options.get('scope') ?? null) : null,
    broadcast: ip.family === 4 ? (options.get('brd') ?? null) : null,
    peer: parseIp(options.get('peer') ?? '')?.text ?? null,
    flags: flags.flatMap((flag) => FLAGS.get(flag) ?? []),
    preferredLifetime: /^\d+$/.test(lifetime ?? '')
      ? Number(lifetime)
      : (lifetime && 'forever') || null,
    place: line.place,
  };
}

function checkLabel(
  label: string | null,
  device: string,
  warn: (what: string, instead: string, remedy: string, keepalived?: string) => void,
): string | null {
  if (label === null) return null;
  const remedy = `write one such as ${device}:1`;
  if (label.length > MAX_LABEL) {
    const what = `the label ${label} is longer than ${MAX_LABEL} characters`;
    warn(what, 'the address has no label', remedy, 'drops the address');
    return null;
  }
  if (label.startsWith(device)) return label;
  warn(`the label ${label} does not begin with ${device}`, 'the address has no label', remedy);
  return null;
}
