import type { Declaration } from '../../command/command.ts';

export const serverText = {
  name: 'server',
  description:
    'Runs a server in the foreground. Without arguments, it listens on 127.0.0.1:2181, keeps its ' +
    'data in ./data, and prints a link that logs a browser in to its console; ' +
    '-DclientPortAddress=0.0.0.0 lets other machines connect, and omits that link. SIGHUP ' +
    'reloads zoo.cfg; SIGTERM or SIGINT stops the server.\n\n' +
    'With --temporary, it prints a line that you can paste into another terminal to act as the ' +
    'super user.',
  usage: [
    'server [zoo.cfg] [options]',
    'server <port> <dataDir> [tickTime [maxClientCnxns]] [options]',
    'server --temporary [--members <count>] [options]',
  ],
  acceptsMoreOperands: true,
  options: {
    D: { value: 'key=value', describe: 'set a key that the file does not set; can be repeated' },
    log: {
      value: 'format',
      describe: 'log format; default: text on a terminal and for npm start, otherwise json',
      choices: ['json', 'text'],
    },
    check: {
      describe: 'only check the configuration, as a reload does; exit with 2 if it is invalid',
    },
    temporary: { describe: 'run throwaway servers on 127.0.0.1, and remove their data on exit' },
    members: {
      value: 'count',
      isCount: true,
      implies: 'temporary',
      describe: 'with --temporary: an ensemble of 1 to 9 members',
    },
    'first-port': {
      value: 'number',
      isCount: true,
      implies: 'temporary',
      describe: 'with --temporary: the first client port, if it is free; default 2181; 0: any',
    },
  },
  examples: [
    ['server', 'test server; connect with zkCli.sh -server localhost:2181'],
    ['server --temporary --members 3', 'a throwaway ensemble'],
    ['server /etc/zookeeper/conf/zoo.cfg', 'replaces zkServer.sh start-foreground'],
    ['server -Djute.maxbuffer=4194304 zoo.cfg', 'allow znodes of up to 4 MiB'],
    ['server 2182 /var/lib/okapi 2000', 'port, dataDir and tickTime instead of a file'],
  ],
  endsProcess: true,
} as const satisfies Declaration;
