import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { inRepository } from './repository.ts';

/** The release of Apache ZooKeeper that the tests compare with, as in test/compat/java/pom.xml. */
export const REFERENCE_VERSION = '3.10.0';

/** The folder with the libraries of the Maven project test/compat/java. */
export const MAVEN_JARS: string = inRepository('test/compat/java/target/lib');

/**
 * Returns the names of the jars in a folder that Maven fills; none if it has not run. Throws if a
 * jar is of another release than the reference, because tests would pass against the wrong server.
 */
export function mavenJars(folder: string = MAVEN_JARS): readonly string[] {
  const jars = existsSync(folder) ? readdirSync(folder) : [];
  for (const jar of jars) {
    const version = /^zookeeper-(?:jute-)?(\d+\.\d+\.\d+)/.exec(jar)?.[1];
    if (version === undefined || version === REFERENCE_VERSION) continue;
    throw new Error(
      `${path.join(folder, jar)} is out of date: the reference is Apache ZooKeeper ${REFERENCE_VERSION}; ` +
        'run `mvn -q -f test/compat/java/pom.xml package`',
    );
  }
  return jars;
}
