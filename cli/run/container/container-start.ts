import type { Arguments } from '../../command/arguments.ts';
import type { CommandText } from '../../command/command.ts';

export const containerStartText: CommandText = {
  name: 'container-start',
  description:
    'Starts the server of a container from the environment variables of the official zookeeper ' +
    'image, of Bitnami’s or of Confluent’s. It writes zoo.cfg and myid unless they exist, and ' +
    'runs the server as an unprivileged user. The image calls this command; docs/containers.md ' +
    'lists the variables.',
  operands: [
    {
      name: 'zoo.cfg',
      describe: 'path of the configuration file, or its name in $ZOOCFGDIR; default: the image’s',
      required: false,
    },
  ],
  acceptsMoreOperands: true,
  options: [
    { name: 'prepare', value: null, describe: 'only check the variables, and write the files' },
    {
      name: 'draft',
      value: null,
      describe: 'only write the official image’s zoo.cfg; a start replaces it unless it is edited',
    },
    {
      name: 'node-options',
      value: null,
      describe: 'only print the options of Node.js for the memory of this container',
    },
    {
      name: 'status',
      value: null,
      describe: 'only print the mode of its server; the exit code is 0 if that serves clients',
    },
    { name: 'live', value: null, describe: 'the same, but 0 if the server answers at all' },
    {
      name: 'health',
      value: null,
      describe: 'the same, but 0 if the server has loaded its data, also without a quorum',
    },
  ],
  examples: [],
};

const OTHER_ACTIONS = ['prepare', 'draft', 'node-options', 'status', 'live', 'health'] as const;

/** What `okapi container-start` does: start the server, or tell about the container. */
export type ContainerAction = 'start' | (typeof OTHER_ACTIONS)[number];

/** Returns what the options ask for. */
export function containerAction(args: Arguments): ContainerAction {
  return OTHER_ACTIONS.find((name) => args.flag(name)) ?? 'start';
}
