import type { CommandOption, CommandText } from '../../command/command.ts';

const NAME_OPTION: CommandOption = {
  name: 'name',
  value: 'unit',
  describe: 'name of the unit, if several servers run on this machine; default okapi',
};

export const serviceInstallText: CommandText = {
  name: 'service install',
  description:
    'Installs a server as a service of systemd, and starts it. The server starts at boot, and again ' +
    'after a crash, but not with an invalid configuration. First the command runs okapi doctor as ' +
    'the user of the service. If that finds an error, nothing is installed.\n\n' +
    'systemctl start returns when the server serves clients. A member of an ensemble that finds no ' +
    'leader for 30 seconds counts as started, too.',
  operands: [
    {
      name: 'zoo.cfg',
      describe: 'the configuration file, which is found like that of okapi start',
      required: false,
    },
  ],
  options: [
    {
      name: 'user',
      value: 'name',
      describe: 'user that runs the server; default: the owner of dataDir',
    },
    NAME_OPTION,
    { name: 'print', value: null, describe: 'print the unit, and change nothing' },
  ],
  examples: [
    ['service install /etc/zookeeper/conf/zoo.cfg', 'install and start the service okapi'],
    ['service install zoo.cfg --user zookeeper --print', 'see the unit first'],
  ],
};

export const serviceUninstallText: CommandText = {
  name: 'service uninstall',
  description:
    'Stops a service that okapi service install has installed, and removes its unit. The data and ' +
    'the configuration stay. If okapi vip install has replaced keepalived with the service, ' +
    'keepalived runs again.',
  operands: [],
  options: [NAME_OPTION],
  examples: [['service uninstall', 'remove the service okapi']],
};

export const serviceCheckText: CommandText = {
  name: 'service check',
  description:
    'Prints a line and exits with 1 if a process listens on a client port of a configuration, or ' +
    'if a server is known to use its data. Otherwise it prints nothing. The unit of the Debian ' +
    'package runs this before each start.',
  operands: serviceInstallText.operands,
  options: [],
  examples: [['service check /etc/okapi/zoo.cfg', 'is another server in the way?']],
};
