import type { Environment } from '../../server-status.ts';

/** Facts about the process and its machine, collected where `process` and `os` can be used. */
export type EnvironmentFacts = {
  /** Output of `fullVersion`. */
  readonly version: string;
  readonly hostName: string;
  readonly nodeVersion: string;
  readonly nodePath: string;
  readonly temporaryDir: string;
  readonly osName: string;
  readonly osArch: string;
  readonly osVersion: string;
  readonly userName: string;
  readonly userHome: string;
  readonly workingDir: string;
  readonly freeMemoryBytes: number;
  readonly maxMemoryBytes: number;
  readonly totalMemoryBytes: number;
};

/**
 * Returns the lines of `envi`: Apache ZooKeeper's names in its order, then those of Node.js.
 *
 * deviates: values that only a JVM has are `<NA>`, as Apache ZooKeeper prints unknown ones.
 */
export function environmentOf(facts: EnvironmentFacts): Environment {
  return [
    ['zookeeper.version', facts.version],
    ['host.name', facts.hostName],
    ['java.version', '<NA>'],
    ['java.vendor', '<NA>'],
    ['java.home', '<NA>'],
    ['java.class.path', '<NA>'],
    ['java.library.path', '<NA>'],
    ['java.io.tmpdir', facts.temporaryDir],
    ['java.compiler', '<NA>'],
    ['os.name', facts.osName],
    ['os.arch', facts.osArch],
    ['os.version', facts.osVersion],
    ['user.name', facts.userName],
    ['user.home', facts.userHome],
    ['user.dir', facts.workingDir],
    ['os.memory.free', megabytes(facts.freeMemoryBytes)],
    ['os.memory.max', megabytes(facts.maxMemoryBytes)],
    ['os.memory.total', megabytes(facts.totalMemoryBytes)],
    // Their names in Apache ZooKeeper 3.10.
    ['jvm.memory.free', megabytes(facts.freeMemoryBytes)],
    ['jvm.memory.max', megabytes(facts.maxMemoryBytes)],
    ['jvm.memory.total', megabytes(facts.totalMemoryBytes)],
    ['node.version', facts.nodeVersion],
    ['node.path', facts.nodePath],
  ];
}

function megabytes(bytes: number): string {
  return `${Math.floor(bytes / 0x10_0000)}MB`;
}
