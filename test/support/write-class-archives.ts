/**
 * Lets the JVM store the classes that Apache's servers load. That saves a quarter or more of the
 * CPU time of each start, and the tests start hundreds. Needs Java 13 or later.
 */
import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { connect } from '../../client/io/connect.ts';
import { classArchiveOf, findApache, findDebianApache } from './apache-server.ts';
import { Ensemble } from './ensemble.ts';

for (const [kind, found] of [
  ['apache', findApache()],
  ['apache 3.8', findDebianApache()],
] as const) {
  if (found.kind === 'missing') continue;
  const archive = classArchiveOf(found.classpath);
  rmSync(archive, { force: true });
  process.env['JAVA_TOOL_OPTIONS'] = `-XX:ArchiveClassesAtExit="${archive}"`;
  const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind: 'okapi' } });
  await ensemble.startAll();
  const client = await connect(ensemble.member(1).address);
  await client.create('/node');
  await client.close();
  await ensemble.endAll('SIGTERM');
  await ensemble.remove();
  assert(existsSync(archive), `the JVM has not written ${archive}; use Java 13 or later`);
}
