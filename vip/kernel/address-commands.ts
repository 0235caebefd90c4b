import type { VirtualAddress } from '../config/model.ts';

/** Commands for `ip -batch` that concern one virtual address. */
export type AddressCommands = {
  /** Adds the address for `seconds`. Fails if the interface has it. */
  add(seconds: number): string;
  /** Limits the lifetime of an address that the interface has. */
  change(seconds: number): string;
  readonly remove: string;
};

const ONLY_IPV6: ReadonlySet<string> = new Set(['home', 'mngtmpaddr', 'nodad']);

export function addressCommands(address: VirtualAddress): AddressCommands {
  const { ip, family, prefixLength, device, peer, label, scope, broadcast, flags } = address;
  // With a peer, the prefix is that of the peer.
  const local = peer === null ? `${ip}/${prefixLength}` : `${ip} peer ${peer}/${prefixLength}`;
  const place = `${local} dev ${device}`;
  const options = [
    ...(label === null ? [] : ['label', label]),
    ...(scope === null ? [] : ['scope', scope]),
    ...(broadcast === null ? [] : ['brd', broadcast]),
    // The lease already excludes duplicates, and a test for them would take a second.
    ...(family === 6 && !flags.includes('nodad') ? ['nodad'] : []),
    // `ip` warns of them each time.
    ...flags.filter((flag) => family === 6 || !ONLY_IPV6.has(flag)),
  ];
  const set = (verb: string, seconds: number): string => {
    const { preferredLifetime } = address;
    const preferred = Math.min(
      seconds,
      typeof preferredLifetime === 'number' ? preferredLifetime : seconds,
    );
    const lifetime = `valid_lft ${seconds} preferred_lft ${preferred}`;
    return ['address', verb, place, ...options, lifetime].join(' ');
  };
  return {
    add: (seconds) => set('add', seconds),
    change: (seconds) => set('change', seconds),
    remove: `address del ${place}`,
  };
}

/** Returns the reason for which `ip` has rejected a command; null if it was executed. */
export function ipError(reply: string): string | null {
  if (!reply.includes('Command failed')) return null;
  const first = reply.split('\n').find((line) => !line.startsWith('Warning: ')) ?? '';
  return first.replace(/^(Error: |RTNETLINK answers: )/, '').replace(/\.$/, '');
}

/** Returns whether `add` was rejected because the interface has the address. */
export function isAssigned(error: string): boolean {
  return /already assigned|File exists/i.test(error);
}
