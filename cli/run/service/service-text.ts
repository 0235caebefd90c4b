import type { Declaration, Options } from '../../command/command.ts';

const NAME_OPTION = {
  name: {
    value: 'unit',
    describe: 'unit name, if several servers run on this machine; default okapi',
  },
} as const satisfies Options;

export const serviceInstallText = {
  name: 'service install',
  description:
    'Installs a server as a systemd service, and starts it, unless okapi doctor finds an error ' +
    'as the service user. The server starts at boot and restarts after a crash, but not if its ' +
    'configuration is invalid.\n\n' +
    'systemctl start returns when the server is serving clients, or has found no leader for 30 ' +
    'seconds.',
  operands: {
    'zoo.cfg': { describe: 'the configuration file, located as for okapi start', required: false },
  },
  options: {
    user: { value: 'name', describe: 'user that runs the server; default: the owner of dataDir' },
    ...NAME_OPTION,
    print: { describe: 'print the unit without changing anything' },
  },
  examples: [
    ['service install /etc/zookeeper/conf/zoo.cfg', 'install and start the okapi service'],
    ['service install zoo.cfg --user zookeeper --print', 'preview the unit'],
  ],
} as const satisfies Declaration;

export const serviceUninstallText = {
  name: 'service uninstall',
  description:
    'Stops a service installed by okapi service install, and removes its unit. Data and ' +
    'configuration are kept. If the service replaced keepalived (okapi vip install), keepalived ' +
    'is started again.',
  options: { ...NAME_OPTION },
  examples: [['service uninstall', 'remove the okapi service']],
} as const satisfies Declaration;

export const serviceCheckText = {
  name: 'service check',
  description:
    'Exits with 1 if a process is listening on a configured client port, or if a server is known ' +
    'to be using the data. The Debian package’s unit runs this before each start.',
  operands: serviceInstallText.operands,
  examples: [['service check /etc/okapi/zoo.cfg', 'check for a conflicting server']],
} as const satisfies Declaration;
