import type { VirtualAddress } from '../../../../vip/config/model.ts';

/** Returns an address of `lan0` without further options. */
export function virtualAddress(ip: string): VirtualAddress {
  const family = ip.includes(':') ? 6 : 4;
  return {
    ip,
    family,
    prefixLength: family === 4 ? 24 : 64,
    device: 'lan0',
    label: null,
    scope: null,
    broadcast: null,
    peer: null,
    flags: [],
    preferredLifetime: null,
    place: { file: 'test', line: 1 },
  };
}
