import type { Diagnostics } from '../diagnostics.ts';
import { parseIp } from '../ip-address.ts';
import { type Statement, statementText } from '../statement.ts';

/** The packets that a virtual server receives. A mark without a family takes the servers'. */
export type ServiceTarget =
  | { readonly kind: 'address'; readonly ip: string; readonly family: 4 | 6; readonly port: number }
  | { readonly kind: 'fwmark'; readonly fwmark: number; readonly family: 4 | 6 | null };

/** The targets of each `virtual_server_group`, by its name. */
export type ServiceGroups = ReadonlyMap<string, readonly ServiceTarget[]>;

/** Each address of a range is a virtual server with checks of its own. */
const MAX_RANGE = 256;

/** Returns the target of `ADDRESS [PORT]` or `fwmark MARK [inet|inet6]`; null if it is neither. */
export function readTarget([first = '', second, third]: readonly string[]): ServiceTarget | null {
  if (first === 'fwmark') {
    const fwmark = Number(second);
    if (!Number.isInteger(fwmark) || fwmark < 1 || fwmark >= 2 ** 32) return null;
    return { kind: 'fwmark', fwmark, family: third === 'inet6' ? 6 : third === 'inet' ? 4 : null };
  }
  const address = parseIp(first);
  if (address === null) return null;
  const port = readPort(second ?? '0');
  return { kind: 'address', ip: address.text, family: address.family, port };
}

/** Reads the blocks `virtual_server_group`, and warns of the lines that it skips. */
export function readServiceGroups(
  blocks: readonly Statement[],
  diagnostics: Diagnostics,
): ServiceGroups {
  const read = (line: Statement): readonly ServiceTarget[] => {
    const targets = expandRange(line.word).flatMap((it) => readTarget([it, ...line.values]) ?? []);
    if (targets.length > 0) return targets;
    diagnostics.warn(line.place, {
      what: `${statementText(line)} is no address, fwmark or range of up to ${MAX_RANGE} addresses`,
      instead: 'it is skipped',
      remedy: 'write one such as 10.0.0.1 80, 10.0.0.1-9 80 or fwmark 1',
    });
    return [];
  };
  return new Map(blocks.map(({ values, block }) => [values[0] ?? '', (block ?? []).flatMap(read)]));
}

/** Returns the addresses of `10.0.0.1-9` or `10.0.0.1-10.0.0.9`; any other word as it is. */
function expandRange(word: string): readonly string[] {
  const [, start, first = '', last = ''] = /^(.*[.:])(\w+)-(?:\1)?(\w+)$/.exec(word) ?? [];
  if (start === undefined) return [word];
  const radix = start.endsWith(':') ? 16 : 10;
  const from = Number.parseInt(first, radix);
  const length = Number.parseInt(last, radix) - from + 1;
  if (!(length >= 1 && length <= MAX_RANGE)) return [];
  return Array.from({ length }, (_, at) => `${start}${(from + at).toString(radix)}`);
}

/** Returns a port; 0 for all ports, and if it is invalid. */
export function readPort(text: string): number {
  const port = Number(text);
  return Number.isInteger(port) && port >= 0 && port <= 65_535 ? port : 0;
}
