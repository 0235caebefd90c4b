import type { CommandText } from '../command/command.ts';
import { CLIENT_CONFIGURATION } from '../connect/tls/client-configuration-option.ts';
import { DEFAULT_FILE } from './site.ts';

export const vipInstallText: CommandText = {
  name: 'vip install',
  description:
    'Installs okapi vip as a service of systemd, and starts it in the place of keepalived. First ' +
    'the command runs okapi vip --dry-run as the service would, with the options in ' +
    '/etc/default/keepalived and /etc/sysconfig/keepalived. If that fails, nothing is changed. ' +
    'Then it waits until each instance has a state. If one has none, or if the command is ' +
    'interrupted, it restores the units and starts what ran before.\n\n' +
    'Afterwards, systemctl start, stop, restart and reload keepalived act on this service. ' +
    'okapi service uninstall --name okapi-vip removes it, and starts keepalived again.',
  operands: [],
  options: [
    { name: 'f', value: 'file', describe: `the configuration; default ${DEFAULT_FILE}` },
    {
      name: 'ensemble',
      value: 'host:port',
      describe: 'the ensemble, if the configuration does not name it',
    },
    CLIENT_CONFIGURATION,
    {
      name: 'user',
      value: 'name',
      describe: 'user that runs it and its scripts; default root, which can run them as others',
    },
    { name: 'name', value: 'unit', describe: 'name of the unit; default okapi-vip' },
    { name: 'print', value: null, describe: 'print the unit, and change nothing' },
  ],
  examples: [
    ['vip install', 'hold the addresses of this machine’s keepalived.conf from now on'],
    ['vip install --print', 'see the unit first'],
  ],
};
