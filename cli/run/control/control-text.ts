import type { Declaration, Operand, Options } from '../../command/command.ts';
import { CLIENT_CONFIGURATION } from '../../connect/tls/client-configuration-option.ts';

const CONFIG_OPERAND = {
  describe:
    'path of the configuration file, or its name in $ZOOCFGDIR, else in the current directory, ' +
    'the archive’s conf/, /etc/okapi or /etc/zookeeper/conf; default $ZOOCFG or zoo.cfg',
  required: false,
} as const satisfies Operand;

const KEY_OPTION = {
  D: { value: 'key=value', describe: 'set a key that the file does not set; can be repeated' },
} as const satisfies Options;

export const startText = {
  name: 'start',
  description:
    'Starts a server in the background, like zkServer.sh start. The command returns when the ' +
    'server has loaded its data, or fails with the reason.\n\n' +
    'The process ID is written to zookeeper_server.pid in dataDir, or to $ZOOPIDFILE. The log is ' +
    'appended to zookeeper_server.out in dataDir, or to zookeeper-$USER-server-$HOSTNAME.out in ' +
    '$ZOO_LOG_DIR or in the archive’s logs/. These variables can also be set in zookeeper-env.sh ' +
    'or java.env.',
  operands: { 'zoo.cfg': CONFIG_OPERAND },
  options: { ...KEY_OPTION },
  examples: [
    ['start', 'with the default zoo.cfg'],
    ['start /etc/zookeeper/conf/zoo.cfg', 'with a specific file'],
  ],
} as const satisfies Declaration;

export const stopText = {
  name: 'stop',
  description:
    'Stops a server that okapi start or zkServer.sh start has started, and waits for it to exit. ' +
    'The exit code is also 0 if no server is running.',
  operands: { 'zoo.cfg': CONFIG_OPERAND },
  examples: [['stop', 'the server with the default zoo.cfg']],
} as const satisfies Declaration;

export const restartText = {
  name: 'restart',
  description:
    'Stops the server if it is running, and starts it like okapi start.\n\n' +
    'With --rolling, it restarts the members in a list, such as zk1,zk2:2182, or in a zoo.cfg, ' +
    'the leader last. Each must confirm its ID, and is restarted only if the others still form a ' +
    'quorum. If one does not rejoin, the command stops.',
  usage: [
    'restart [zoo.cfg] [-D <key=value>]',
    'restart --rolling <servers> --with <command> [options]',
  ],
  operands: { 'zoo.cfg': CONFIG_OPERAND },
  options: {
    ...KEY_OPTION,
    rolling: { describe: 'restart ensemble members one at a time' },
    all: { describe: 'with --rolling: include members that are not listed' },
    with: {
      value: 'command',
      describe:
        'local shell command that restarts one member; {host}, {port} and {id} are replaced',
    },
    timeout: {
      value: 'seconds',
      isCount: true,
      describe: 'how long to wait for each member to resume serving; default 300',
    },
    ...CLIENT_CONFIGURATION,
  },
  examples: [
    ['restart', 'the server with the default zoo.cfg'],
    [
      "restart --rolling zk1,zk2,zk3 --with 'ssh {host} sudo systemctl restart okapi'",
      'systemd services',
    ],
    ["restart --rolling zk1,zk2,zk3 --with 'ssh {host} docker restart zookeeper'", 'containers'],
    [
      "restart --rolling zk1,zk2,zk3 --with 'ssh {host} okapi restart'",
      'servers started with okapi start',
    ],
  ],
} as const satisfies Declaration;

export const startForegroundText = {
  name: 'start-foreground',
  description:
    'Runs a server in the foreground, like okapi server, and finds zoo.cfg like okapi start.',
  operands: { 'zoo.cfg': CONFIG_OPERAND },
  options: { ...KEY_OPTION },
  examples: [['start-foreground', 'with the default zoo.cfg']],
  endsProcess: true,
} as const satisfies Declaration;
