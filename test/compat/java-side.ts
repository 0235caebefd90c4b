import { existsSync } from 'node:fs';
import path from 'node:path';
import { QUICK_JVM } from '../support/apache-server.ts';
import { MAVEN_JARS, mavenJars } from '../support/maven-jars.ts';
import { skipUnless } from '../support/program.ts';

/** The Maven project with the jars of ZooKeeper and Curator, and the Java programs of the tests. */
export const JAVA_FOLDER: string = path.resolve(import.meta.dirname, '../../../test/compat/java');
/** The compiled Java programs of the tests. */
export const JAVA_CLASSES: string = path.join(JAVA_FOLDER, 'target/classes');

/** Returns the `skip` of a test that needs the built Maven project. */
export function skipWithoutJavaSide(): string | false {
  return skipUnless(
    existsSync(MAVEN_JARS) && existsSync(JAVA_CLASSES),
    'the Java side is not built: run `mvn -q -f test/compat/java/pom.xml package`',
  );
}

/**
 * Returns a class path with all jars and the compiled programs. `without` excludes jars by the
 * start of their name.
 */
export function javaClasspath(options: { readonly without?: string } = {}): string {
  const jars = mavenJars()
    .filter((jar) => options.without === undefined || !jar.startsWith(options.without))
    .map((jar) => path.join(MAVEN_JARS, jar));
  return [JAVA_CLASSES, ...jars].join(path.delimiter);
}

/** Options of a small JVM that runs for a few seconds. */
export const SMALL_JVM: readonly string[] = ['-Xmx256m', ...QUICK_JVM];
