import type { Declaration } from '../command/command.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipInstallText = {
  name: 'vip install',
  description:
    'Installs okapi vip as a systemd service, and starts it in place of keepalived. The command ' +
    'first runs okapi vip --dry-run as the service would, with the options in ' +
    '/etc/default/keepalived and /etc/sysconfig/keepalived. If that fails, nothing is changed. ' +
    'If an instance then reports no state, or if the command is interrupted, it restores what ' +
    'was running before.\n\n' +
    'Afterwards, systemctl start, stop, restart and reload keepalived act on this service. okapi ' +
    'service uninstall --name okapi-vip removes it, and starts keepalived again.',
  options: {
    f: { value: 'file', describe: `configuration file; default ${DEFAULT_FILE}` },
    ensemble: {
      value: 'host:port',
      describe: 'the ensemble, if the configuration does not specify one',
    },
    ...CLIENT_CONFIGURATION,
    user: {
      value: 'name',
      describe:
        'user that runs the service and its scripts; default root, which can run scripts as ' +
        'other users',
    },
    name: { value: 'unit', describe: 'unit name; default okapi-vip' },
    print: { describe: 'print the unit without changing anything' },
  },
  examples: [
    ['vip install', 'take over the addresses in this machine’s keepalived.conf'],
    ['vip install --print', 'preview the unit'],
  ],
} as const satisfies Declaration;
