import type { Arguments, Declaration } from '../../command/command.ts';

export const containerStartText = {
  name: 'container-start',
  description:
    'Starts a server in a container, configured by the environment variables of the official ' +
    'zookeeper image or the Bitnami or Confluent image. It writes zoo.cfg and myid unless they ' +
    'exist, and runs the server as an unprivileged user. docs/reference/image.md lists the ' +
    'variables.',
  operands: {
    'zoo.cfg': {
      describe: 'path of the configuration file, or its name in $ZOOCFGDIR; default: the image’s',
      required: false,
    },
  },
  acceptsMoreOperands: true,
  options: {
    prepare: { describe: 'only check the variables, and write the files' },
    draft: {
      describe: 'only write the official image’s zoo.cfg; it is replaced at startup unless edited',
    },
    'node-options': { describe: 'only print the Node.js options for this container’s memory' },
    status: { describe: 'only print the server’s mode; exit with 0 if it is serving clients' },
    live: { describe: 'like --status, but exit with 0 if the server responds at all' },
    health: {
      describe:
        'like --status, but exit with 0 if the server has loaded its data, even without a quorum',
    },
  },
  examples: [],
  endsProcess: true,
} as const satisfies Declaration;

const OTHER_ACTIONS = ['prepare', 'draft', 'node-options', 'status', 'live', 'health'] as const;

/** What `okapi container-start` does: start the server, or tell about the container. */
export type ContainerAction = 'start' | (typeof OTHER_ACTIONS)[number];

/** Returns what the options ask for. */
export function containerAction(args: Arguments<typeof containerStartText>): ContainerAction {
  return OTHER_ACTIONS.find((name) => args[name]) ?? 'start';
}
