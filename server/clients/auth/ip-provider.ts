import type { Id } from '../../../protocol/generated/data.ts';
import type { AuthenticationProvider } from './authentication-provider.ts';

/**
 * The scheme `ip`: an address, or a network as `address/bits`. Every connection has its own address
 * as an identity.
 */
export class IpProvider implements AuthenticationProvider {
  readonly scheme = 'ip';
  readonly authenticates = false;

  authenticate(_data: Uint8Array | null, remoteAddress: string): readonly Id[] {
    return [{ scheme: this.scheme, id: remoteAddress }];
  }

  isValid(id: string): boolean {
    return parseNetwork(id) !== undefined;
  }

  matches(id: string, expression: string): boolean {
    const network = parseNetwork(expression);
    const address = parseAddress(id);
    if (network === undefined || address?.length !== network.address.length) return false;
    return network.address.every((byte, i) => {
      const mask = maskOf(network.bits, i);
      return (byte & mask) === ((address[i] as number) & mask);
    });
  }

  /** Returns the keys of all networks that contain the address. */
  keysMatching(id: string): readonly string[] {
    const address = parseAddress(id);
    if (address === undefined) return [];
    return Array.from({ length: 8 * address.length + 1 }, (_, bits) => networkKey(address, bits));
  }

  keyOf(expression: string): string | undefined {
    const network = parseNetwork(expression);
    return network === undefined ? undefined : networkKey(network.address, network.bits);
  }

  userName(id: string): string {
    return id;
  }
}

/** Returns the byte at `index` of the mask of a network with a prefix of `bits`. */
function maskOf(bits: number, index: number): number {
  return (0xff00 >> Math.min(8, Math.max(0, bits - 8 * index))) & 0xff;
}

/** Returns a text that is equal for all spellings of a network. */
function networkKey(address: readonly number[], bits: number): string {
  return String.fromCharCode(bits, ...address.map((byte, i) => byte & maskOf(bits, i)));
}

function parseNetwork(expression: string): { address: number[]; bits: number } | undefined {
  const slash = expression.indexOf('/');
  const address = parseAddress(slash < 0 ? expression : expression.slice(0, slash));
  if (address === undefined) return undefined;
  const bits = slash < 0 ? address.length * 8 : parseInteger(expression.slice(slash + 1));
  if (bits === undefined || bits < 0 || bits > address.length * 8) return undefined;
  return { address, bits };
}

/** Returns the 4 or 16 bytes of an address. */
function parseAddress(text: string): number[] | undefined {
  return text.includes(':') ? parseIpv6(text) : parseIpv4(text);
}

function parseIpv4(text: string): number[] | undefined {
  const parts = text.split('.');
  if (parts.length !== 4) return undefined;
  const bytes = parts.map(parseInteger);
  return bytes.every((byte) => byte !== undefined && byte >= 0 && byte <= 255)
    ? (bytes as number[])
    : undefined;
}

function parseIpv6(text: string): number[] | undefined {
  const halves = text.split('::').map((half) => (half === '' ? [] : half.split(':')));
  if (halves.length > 2) return undefined;
  const [head = [], tail = []] = halves;
  const count = head.length + tail.length;
  if (halves.length === 1 ? count !== 8 : count >= 8) return undefined;
  const segments = [...head, ...Array<string>(8 - count).fill('0'), ...tail];
  const bytes: number[] = [];
  for (const segment of segments) {
    if (!/^[0-9a-fA-F]{1,4}$/.test(segment)) return undefined;
    const value = Number.parseInt(segment, 16);
    bytes.push(value >> 8, value & 0xff);
  }
  return bytes;
}

/** Parses like Integer.parseInt: a sign and digits, no blanks. */
function parseInteger(text: string): number | undefined {
  if (!/^[+-]?\d{1,10}$/.test(text)) return undefined;
  return Number.parseInt(text, 10);
}
