import type { Declaration } from '../command/command.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipCleanText = {
  name: 'vip clean',
  description:
    'Removes the kernel state that a killed okapi vip left on this machine: first the virtual ' +
    'IPs, then routes, nftables tables and virtual servers. Run it before another program, such ' +
    'as keepalived, takes over the addresses. It is not needed before restarting okapi vip.\n\n' +
    'The configuration identifies what is not tagged in the kernel: IPVS virtual servers, and ' +
    'the addresses if the tables are gone. Addresses with an unlimited lifetime, such as those ' +
    'in static_ipaddress, are kept, as is IPVS while keepalived is running. static_routes are ' +
    'removed.\n\n' +
    'The exit code is 0 if nothing is left, and 1 if okapi vip is running or something cannot be ' +
    'removed.',
  options: {
    f: { value: 'file', describe: `configuration file; default ${DEFAULT_FILE}, if it exists` },
    i: { value: 'id', describe: 'configuration ID, for lines such as @ka1 priority 9' },
  },
  examples: [['vip clean', 'after kill -9, if okapi vip will not be restarted']],
} as const satisfies Declaration;
