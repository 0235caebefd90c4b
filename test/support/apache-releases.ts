/** Older releases of Apache ZooKeeper's server, to create their data directories. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { type ApacheInstallation, findApache, findDebianApache } from './apache-server.ts';
import { inRepository } from './repository.ts';

export type ApacheRelease = {
  readonly version: string;
  readonly installation: ApacheInstallation;
};

/**
 * Directory of the jars from the Maven project test/compat/java/releases, relative to
 * dist/test/support.
 */
const JARS = inRepository('test/compat/java/releases/target');
const MAVEN_VERSIONS = ['3.4.14', '3.5.10', '3.6.4', '3.7.2'] as const;

/** Returns one release of each version line before 3.10; 3.8 is Debian's. */
export function findReleases(): readonly ApacheRelease[] {
  return [
    ...MAVEN_VERSIONS.map((version) => ({ version, installation: findMavenRelease(version) })),
    { version: '3.8', installation: findDebianApache() },
    { version: '3.9.7', installation: findApache39() },
  ];
}

/** Finds 3.9, with its AdminServer and its Prometheus provider. */
export function findApache39(): ApacheInstallation {
  return findMavenRelease('3.9.7');
}

function findMavenRelease(version: string): ApacheInstallation {
  const apache = findApache();
  if (apache.kind === 'missing') return apache;
  const folder = path.join(JARS, version);
  if (!existsSync(folder) || readdirSync(folder).length === 0) {
    const reason = `there is no Apache ZooKeeper ${version} here: run \`mvn -f test/compat/java/releases/pom.xml package\``;
    return { kind: 'missing', reason };
  }
  const classpath = [folder, path.join(JARS, 'common')].map((jars) => path.join(jars, '*'));
  return { kind: 'found', java: apache.java, classpath: classpath.join(path.delimiter) };
}
