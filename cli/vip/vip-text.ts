import type { Arguments, Declaration } from '../command/command.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { expandKeepalivedOptions, IGNORED_OPTIONS } from './keepalived-options.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipText = {
  name: 'vip',
  description:
    'Runs in the foreground as a keepalived replacement, with the same keepalived.conf: one of ' +
    'several machines holds each virtual IP (VIP). A lease in an Okapi or Apache ZooKeeper ' +
    'ensemble determines which, and the kernel fences a machine whose lease has expired.\n\n' +
    'It requires root or the CAP_NET_ADMIN and CAP_NET_RAW capabilities, nftables, and arping ' +
    'for fast announcements. SIGHUP reloads the configuration; SIGTERM hands over the addresses ' +
    'and exits.',
  options: {
    f: { value: 'file', describe: `configuration file; default ${DEFAULT_FILE}` },
    ensemble: {
      value: 'host:port',
      describe: 'the ensemble, as in zk1:2181,zk2:2181/path; default: @okapi ensemble in the file',
    },
    ...CLIENT_CONFIGURATION,
    i: {
      value: 'id',
      describe: 'the name of this machine, also for lines such as @ka1 priority 9',
    },
    t: { describe: 'only check the configuration, like okapi vip lint' },
    'dry-run': {
      describe:
        'only test the startup requirements: configuration, nftables, and write access to the ' +
        'ensemble',
    },
    S: {
      value: 'facility',
      describe: 'log to syslog, not to standard output: 0 to 7 for local0 to local7, user, daemon',
    },
    p: { value: 'file', describe: 'the pid file; default /run/keepalived.pid' },
    l: { describe: 'log to standard output, even with -S' },
    P: { describe: 'hold addresses only, without virtual servers' },
    C: { describe: 'run virtual servers only, without addresses' },
    ...IGNORED_OPTIONS,
  },
  expandOptions: expandKeepalivedOptions,
  examples: [
    ['vip', 'hold the addresses of /etc/keepalived/keepalived.conf'],
    ['vip -f ka.conf --ensemble zk1:2181,zk2:2181,zk3:2181', 'another file'],
  ],
  // Requests that still wait for a reply must not keep the process running.
  endsProcess: true,
} as const satisfies Declaration;

export type AgentArguments = Arguments<typeof vipText>;
