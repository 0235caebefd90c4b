import { execFileSync } from 'node:child_process';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { findApache } from '../../support/apache-server.ts';
import { REFERENCE_VERSION } from '../../support/maven-jars.ts';
import { REPOSITORY } from '../../support/repository.ts';
import { RefusalError, type Setting } from './results.ts';

const NODE_MAJOR = '26';
/** With these, the servers would not be those of the commit with their defaults. */
const DISTORTING_VARIABLES = ['OKAPI_MAIN', 'NODE_OPTIONS', 'JAVA_TOOL_OPTIONS'];

function output(program: string, args: readonly string[]): string {
  return execFileSync(program, args, { cwd: REPOSITORY, encoding: 'utf8', stdio: 'pipe' }).trim();
}

/** Returns the files of the working tree that differ from a commit, or that git does not know. */
export function changedSince(commit: string): readonly string[] {
  return [
    ...output('git', ['diff', '--name-only', '--no-renames', commit, '--']).split('\n'),
    ...output('git', ['ls-files', '--others', '--exclude-standard']).split('\n'),
  ].filter((file) => file !== '');
}

/**
 * Describes the commit, the programs and the machine.
 *
 * @param directory where the servers will have their data
 * @throws RefusalError if figures from here would not be what the page says
 */
export function findSetting(directory: string): Setting {
  const { node } = process.versions;
  if (!node.startsWith(`${NODE_MAJOR}.`)) {
    throw new RefusalError(`this is Node.js ${node}; use Node.js ${NODE_MAJOR}`);
  }
  const variable = DISTORTING_VARIABLES.find((name) => (process.env[name] ?? '') !== '');
  if (variable !== undefined) throw new RefusalError(`${variable} changes the servers; unset it`);
  const mounts = output('findmnt', ['--noheadings', '--output', 'FSTYPE', '--target', directory]);
  const fileSystem = mounts.split('\n').at(-1)!;
  if (fileSystem === 'tmpfs' || fileSystem === 'ramfs') {
    throw new RefusalError(
      `${directory} is in memory, where a sync costs nothing; choose a disk by --dir`,
    );
  }
  const found = findApache();
  if (found.kind === 'missing') throw new RefusalError(found.reason);
  const versionClass = 'org.apache.zookeeper.version.VersionInfoMain';
  const [apache = ''] =
    /\d+\.\d+\.\d+/.exec(output(found.java, ['-cp', found.classpath, versionClass])) ?? [];
  if (apache !== REFERENCE_VERSION) {
    throw new RefusalError(`this is Apache ZooKeeper ${apache}; use ${REFERENCE_VERSION}`);
  }
  const memoryGb = Math.round(totalmem() / 2 ** 30);
  return {
    commit: output('git', ['rev-parse', 'HEAD']),
    node,
    java: output(found.java, ['--version'])
      .split('\n')[0]!
      .replace(/ \d{4}-\d\d-\d\d.*/, ''),
    apache,
    processor: `${cpus()[0]?.model.trim()}, ${availableParallelism()} cores, ${memoryGb} GiB`,
    fileSystem,
  };
}
