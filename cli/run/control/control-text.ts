import type { CommandOption, CommandText, Operand } from '../../command/command.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';

const CONFIG_OPERAND: Operand = {
  name: 'zoo.cfg',
  describe:
    'path of the configuration file, or its name in $ZOOCFGDIR, else in the current directory, ' +
    'conf/ of the archive, /etc/okapi or /etc/zookeeper/conf; default $ZOOCFG or zoo.cfg',
  required: false,
};

const KEY_OPTION: CommandOption = {
  name: 'D',
  value: 'key=value',
  describe: 'set a key that the file does not set; can be repeated',
};

export const startText: CommandText = {
  name: 'start',
  description:
    'Starts a server in the background, like zkServer.sh start. The command returns when the ' +
    'server has loaded its data; if the start fails, it prints the reason, and the exit code is ' +
    'not 0.\n\n' +
    'The process id is in zookeeper_server.pid in dataDir, or in $ZOOPIDFILE. The log is appended ' +
    'to zookeeper_server.out in dataDir, or to zookeeper-$USER-server-$HOSTNAME.out in ' +
    '$ZOO_LOG_DIR or in logs/ of the archive. These variables can also be assigned in ' +
    'zookeeper-env.sh or java.env.',
  operands: [CONFIG_OPERAND],
  options: [KEY_OPTION],
  examples: [
    ['start', 'with the zoo.cfg of this machine'],
    ['start /etc/zookeeper/conf/zoo.cfg', 'with another one'],
  ],
};

export const stopText: CommandText = {
  name: 'stop',
  description:
    'Stops the server that okapi start or zkServer.sh start has started with this configuration, ' +
    'and returns when its process has ended. The exit code is 0 if no server runs.',
  operands: [CONFIG_OPERAND],
  options: [],
  examples: [['stop', 'the server with the zoo.cfg of this machine']],
};

export const restartText: CommandText = {
  name: 'restart',
  description:
    'Stops the server, if it runs, and starts it again. See okapi start.\n\n' +
    'With --rolling, it restarts members of an ensemble one at a time, the leader last. The ' +
    'operand names them: a list of servers, as in zk1,zk2:2182, or a zoo.cfg. Each must prove its ' +
    'id, and is restarted only if the others remain a quorum. It must follow the leader again ' +
    'before the next one is restarted. If it does not, the others are left as they are.\n\n' +
    'The command of --with restarts one member. It runs in a shell on this machine, with the ' +
    'member’s values in the place of {host}, {port} and {id}.',
  usage: [
    'restart [zoo.cfg] [-D <key=value>]',
    'restart --rolling <servers> --with <command> [options]',
  ],
  operands: [CONFIG_OPERAND],
  options: [
    KEY_OPTION,
    { name: 'rolling', value: null, describe: 'restart members of an ensemble' },
    { name: 'all', value: null, describe: 'with --rolling: also the members that are not named' },
    { name: 'with', value: 'command', describe: 'command that restarts one member' },
    {
      name: 'timeout',
      value: 'seconds',
      isCount: true,
      describe: 'time that a member has to serve again; default 300',
    },
    CLIENT_CONFIGURATION,
  ],
  examples: [
    ['restart', 'the server with the zoo.cfg of this machine'],
    [
      "restart --rolling zk1,zk2,zk3 --with 'ssh {host} sudo systemctl restart okapi'",
      'services of systemd',
    ],
    ["restart --rolling zk1,zk2,zk3 --with 'ssh {host} docker restart zookeeper'", 'containers'],
    ["restart --rolling zk1,zk2,zk3 --with 'ssh {host} okapi restart'", 'servers of okapi start'],
  ],
};

export const startForegroundText: CommandText = {
  name: 'start-foreground',
  description:
    'Runs a server in the foreground, like okapi server, and finds zoo.cfg like okapi start.',
  operands: [CONFIG_OPERAND],
  options: [KEY_OPTION],
  examples: [['start-foreground', 'with the zoo.cfg of this machine']],
};
