import type { ContainerAction } from '../command.ts';
import type { CommandText } from '../tool/tool.ts';

export const containerStart: CommandText = {
  name: 'container-start',
  description:
    'Starts the server of a container from the environment variables of the official zookeeper ' +
    'image, of Bitnami’s or of Confluent’s. It writes zoo.cfg and myid unless they exist, and ' +
    'runs the server as an unprivileged user. The image calls this command; docs/containers.md ' +
    'lists the variables.',
  words: [
    {
      name: 'zoo.cfg',
      describe: 'path of the configuration file, or its name in $ZOOCFGDIR; default: the image’s',
      required: false,
    },
  ],
  options: [
    { name: 'prepare', value: null, describe: 'only check the variables, and write the files' },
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
  ],
  examples: [],
};

/** Returns what the options ask for. */
export function containerAction(options: ReadonlyMap<string, string | true>): ContainerAction {
  const others = ['prepare', 'node-options', 'status', 'live'] as const;
  return others.find((name) => options.has(name)) ?? 'start';
}
