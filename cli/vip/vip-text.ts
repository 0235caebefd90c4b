import type { CommandText } from '../command/command.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { expandKeepalivedOptions, KEEPALIVED_OPTIONS } from './keepalived-options.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipText: CommandText = {
  name: 'vip',
  description:
    'Runs in the foreground and does what keepalived does with the same keepalived.conf: one of ' +
    'several machines answers for each virtual address. A lease in an ensemble of Okapi or Apache ' +
    'ZooKeeper decides which, and the kernel silences a machine whose lease has ended.\n\n' +
    'It needs root, or the capabilities CAP_NET_ADMIN and CAP_NET_RAW; nftables; and for quick ' +
    'announcements arping. SIGHUP reads the configuration again; SIGTERM hands the addresses ' +
    'over and ends.',
  operands: [],
  options: [
    { name: 'f', value: 'file', describe: `the configuration; default ${DEFAULT_FILE}` },
    {
      name: 'ensemble',
      value: 'host:port',
      describe: 'the ensemble, as in zk1:2181,zk2:2181/path; default: @okapi ensemble in the file',
    },
    CLIENT_CONFIGURATION,
    {
      name: 'i',
      value: 'id',
      describe: 'the name of this machine, also for lines such as @ka1 priority 9',
    },
    { name: 't', value: null, describe: 'only check the configuration, as okapi vip lint' },
    {
      name: 'dry-run',
      value: null,
      describe: 'only try what a start needs: configuration, nftables, writes to the ensemble',
    },
    ...KEEPALIVED_OPTIONS,
  ],
  expandOptions: expandKeepalivedOptions,
  examples: [
    ['vip', 'hold the addresses of /etc/keepalived/keepalived.conf'],
    ['vip -f ka.conf --ensemble zk1:2181,zk2:2181,zk3:2181', 'another file'],
  ],
};
