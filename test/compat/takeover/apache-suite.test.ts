/**
 * Apache ZooKeeper's own tests, unchanged: those classes that see the server only as a client does.
 * `ExternalServerFactory` connects them with a running server, and `DeliveredEvents` removes races
 * between their threads. `EmbeddedServerTests` omits five that configure the server.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { mavenJars } from '../../support/maven-jars.ts';
import { runProgram, skipUnless } from '../../support/program.ts';
import { OKAPI } from '../../support/targets.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { JAVA_FOLDER, javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

const SUITE = path.join(JAVA_FOLDER, 'target/suite');

const CLASSES = [
  'GetAllChildrenNumberTest',
  'GetEphemeralsTest',
  'test.ChrootTest',
  'test.CreateTest',
  'test.GetChildren2Test',
  'test.MultiAsyncTransactionTest',
  'test.MultiOperationTest',
  'test.NullDataTest',
  'test.PersistentRecursiveWatcherTest',
  'test.PersistentWatcherACLTest',
  'test.PersistentWatcherTest',
  'test.StatTest',
  'test.SyncCallTest',
  'test.WatcherFuncTest',
] as const;

test(`Apache ZooKeeper's own tests against ${OKAPI.name}`, {
  skip:
    OKAPI.skip ||
    skipWithoutJavaSide() ||
    skipUnless(existsSync(SUITE), 'run `mvn -q -f test/compat/java/pom.xml package` again'),
}, async (t) => {
  const server = await OKAPI.start(t, {
    config: { tickTime: '3000', '4lw.commands.whitelist': '*' },
  });
  const folder = (await makeTempDir('suite')).path;
  const suite = mavenJars(SUITE).map((jar) => path.join(SUITE, jar));
  const result = await runProgram({
    command: 'java',
    args: [
      ...SMALL_JVM,
      '-Dokapi.log.level=OFF',
      '-Dzookeeper.serverCnxnFactory=okapi.ExternalServerFactory',
      `-Dokapi.server=127.0.0.1:${server.port}`,
      `-Dbuild.test.dir=${folder}`,
      ...['-cp', [javaClasspath(), ...suite].join(path.delimiter)],
      'org.junit.platform.console.ConsoleLauncher',
      ...['--details=summary', '--disable-banner', '--disable-ansi-colors'],
      ...['--config', 'junit.jupiter.execution.timeout.default=60s'],
      ...['--config', 'junit.jupiter.extensions.autodetection.enabled=true'],
      ...CLASSES.flatMap((name) => ['-c', `org.apache.zookeeper.${name}`]),
    ],
    cwd: folder,
    timeoutMs: 540_000,
  });
  assert.equal(result.exitCode, 0, `${result.stdout.slice(-8000)}\n${result.stderr.slice(-2000)}`);
  assert.match(result.stdout, / [1-9]\d{2} tests successful /);
});
