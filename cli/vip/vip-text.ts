import type { CommandText } from '../command/command.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { expandKeepalivedOptions, KEEPALIVED_OPTIONS } from './keepalived-options.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipText: CommandText = {
  name: 'vip',
  description:
    'Runs in the foreground as a keepalived replacement, with the same keepalived.conf: one of ' +
    'several machines holds each virtual IP (VIP). A lease in an Okapi or Apache ZooKeeper ' +
    'ensemble determines which, and the kernel fences a machine whose lease has expired.\n\n' +
    'It requires root or the CAP_NET_ADMIN and CAP_NET_RAW capabilities, nftables, and arping ' +
    'for fast announcements. SIGHUP reloads the configuration; SIGTERM hands over the addresses ' +
    'and exits.',
  operands: [],
  options: [
    { name: 'f', value: 'file', describe: `configuration file; default ${DEFAULT_FILE}` },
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
    { name: 't', value: null, describe: 'only check the configuration, like okapi vip lint' },
    {
      name: 'dry-run',
      value: null,
      describe:
        'only test the startup requirements: configuration, nftables, and write access to the ' +
        'ensemble',
    },
    ...KEEPALIVED_OPTIONS,
  ],
  expandOptions: expandKeepalivedOptions,
  examples: [
    ['vip', 'hold the addresses of /etc/keepalived/keepalived.conf'],
    ['vip -f ka.conf --ensemble zk1:2181,zk2:2181,zk3:2181', 'another file'],
  ],
};
