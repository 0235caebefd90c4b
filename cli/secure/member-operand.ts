import { domainToASCII } from 'node:url';
import { parseServerLine } from '../../election/membership/server-line.ts';
import { isLoopback, isSameHost } from '../../health/same-ensemble.ts';
import { InvocationError } from '../command/exit.ts';
import type { Member } from './authority.ts';

const DEFAULT_PORTS = { securePort: 2281, peerPort: 2888, electionPort: 3888 } as const;
/** Largest id that Apache's manual permits. */
const MAX_ID = 255;
const FORMS = "write zk1, 10.0.0.1, zk1:2281, [fd00::1]:2281 or 'server.1=zk1:2888:3888;2281'";

/**
 * Reads the operand for a member. Further members of a machine get the next default ports.
 *
 * @param others the members before it
 * @param nextId its id, unless the operand has one
 * @throws InvocationError
 */
export function parseMember(operand: string, others: readonly Member[], nextId: number): Member {
  const fail = (why: string): never => {
    throw new InvocationError(`cannot use ${JSON.stringify(operand)}: ${why}`);
  };
  const [, idText, text = operand] = /^server\.(\d{1,9})=(.*)$/s.exec(operand) ?? [];
  const id = idText === undefined ? nextId : Number(idText);
  if (id < 1 || id > MAX_ID) fail(`its id would be ${id}; write server.N= with 1 to ${MAX_ID}`);
  const given = partsOf(text) ?? fail(`it is not a host with or without ports; ${FORMS}`);
  const host = toHost(given.host) ?? fail(`it has no host name or address; ${FORMS}`);
  if (host === '0.0.0.0' || host === '::') {
    fail('a certificate needs the name or address by which others reach the server; write that');
  }
  const slots = others.filter((it) => isSameHost(it.host, host)).map(({ slot }) => slot);
  const slot = Math.max(-1, ...slots) + 1;
  const member: Member = {
    id,
    host,
    slot,
    securePort: given.securePort ?? DEFAULT_PORTS.securePort + slot,
    peerPort: given.peerPort ?? DEFAULT_PORTS.peerPort + slot,
    electionPort: given.electionPort ?? DEFAULT_PORTS.electionPort + slot,
    role: given.role ?? 'participant',
  };
  if (others.some((it) => it.id === id)) fail(`the id ${id} is taken; write another server.N=`);
  if (others.some((it) => isLoopback(it.host) !== isLoopback(host))) {
    fail('other machines cannot reach a loopback address; use it for all members or for none');
  }
  return member;
}

/** @throws InvocationError if a port is invalid, or if two ports of a machine are the same */
export function checkPorts(members: readonly Member[], plainPort: number | null): void {
  const taken = new Set<string>();
  for (const { id, host, slot, securePort, peerPort, electionPort } of members) {
    const plain = plainPort === null ? [] : [plainPort + slot];
    for (const port of [securePort, peerPort, electionPort, ...plain]) {
      // A member on a loopback address listens only there.
      const place = `${host === 'localhost' ? '127.0.0.1' : host} ${port}`;
      const isValid = port >= 1 && port <= 65_535;
      if (!isValid || taken.has(place)) {
        const why = isValid ? `is used twice on ${host}` : 'is not between 1 and 65535';
        throw new InvocationError(`server ${id}: the port ${port} ${why}; choose another one`);
      }
      taken.add(place);
    }
  }
}

/** Returns a name in lower case and ASCII, or an address in its shortest form; otherwise null. */
export function toHost(text: string): string | null {
  if (text.includes(':')) {
    const address = /^\[?([\da-f:.]+)\]?$/i.exec(text)?.[1];
    const url = `http://[${address}]`;
    return URL.canParse(url) ? new URL(url).hostname.slice(1, -1) : null;
  }
  if (/^[\d.]*$/.test(text)) {
    const parts = text.split('.');
    const isByte = (part: string): boolean => String(Number(part)) === part && Number(part) < 256;
    return parts.length === 4 && parts.every(isByte) ? text : null;
  }
  if (!/^[\p{L}\p{M}\p{N}._-]+$/u.test(text)) return null;
  const name = domainToASCII(text.replace(/\.$/, ''));
  const isLabel = (label: string): boolean => /^\w([\w-]{0,61}\w)?$/.test(label);
  return name.length <= 253 && !isAddress(name) && name.split('.').every(isLabel) ? name : null;
}

/** Returns whether a result of {@link toHost} is an IP address. */
export function isAddress(host: string): boolean {
  return /:|^[\d.]+$/.test(host);
}

type Parts = Pick<Member, 'host'> & Partial<Omit<Member, 'id' | 'host' | 'slot'>>;

function partsOf(text: string): Parts | null {
  const [, host, port] = /^(\[[^\]]*\]|[^:;]*)(?::(\d{1,9}))?$/.exec(text) ?? [];
  if (host !== undefined) return port === undefined ? { host } : { host, securePort: Number(port) };
  if (toHost(text) !== null) return { host: text };
  const line = parseServerLine(0, text);
  if (typeof line === 'string' || line.addresses.length !== 1) return null;
  const { host: ofLine, port: peerPort, electionPort } = line.addresses[0]!;
  const secure = line.secureClient ?? line.client;
  const client = secure === null ? {} : { securePort: secure.port };
  return { host: ofLine, peerPort, electionPort, role: line.role, ...client };
}
