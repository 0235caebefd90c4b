/** `okapi blame` names the holders and waiters of Curator's own locks. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { findApache, skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { ask } from '../../unit/cli/ensemble/activity/activity-fixtures.ts';
import { JAVA_FOLDER, javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

type Listed = readonly { readonly path: string; readonly client: { readonly session: string } }[];

const skip = skipWithoutJavaSide() || skipWithoutApache();

for (const kind of ['okapi', 'apache'] as const) {
  test(`blame knows the locks of Curator on a server of ${kind}`, { skip }, async (t) => {
    const found = findApache();
    assert(found.kind === 'found');
    const ensemble = await Ensemble.make({ 1: { kind } });
    t.after(() => ensemble.remove());
    const { address } = await ensemble.start(1);
    const args = [...SMALL_JVM, '-cp', javaClasspath(), `${JAVA_FOLDER}/HeldLocks.java`, address];
    const java = spawn(found.java, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    t.after(() => java.kill());
    let sessions: readonly string[] = [];
    for await (const line of createInterface(java.stdout)) {
      if (!line.startsWith('sessions ')) continue;
      sessions = line.split(' ').slice(1);
      break;
    }
    const blame = async (path: string): Promise<{ holders: Listed; waiters: Listed }> =>
      JSON.parse((await ask('blame', path, '--json', '-s', address)).out);
    const namesOf = (listed: Listed): string =>
      listed.map(({ client }) => 'abc'[sessions.indexOf(client.session)]).join('');

    const lease = (await blame('/c/single')).holders[0]!.path;
    const expected = {
      '/c/mutex': 'a, b',
      '/c/readers': 'ab, ca',
      '/c/writer': 'aa, b',
      '/c/latch': 'a, b',
      '/c/semaphore': 'ab, ca',
      '/c/semaphore/leases': 'ab, ca',
      '/c/single': 'a, b',
      [lease]: 'a, b',
      '/c': 'aaabaaaba, bbcabcab',
    };
    const actual: Record<string, string> = {};
    for (const path of Object.keys(expected)) {
      const { holders, waiters } = await blame(path);
      actual[path] = `${namesOf(holders)}, ${namesOf(waiters)}`;
    }
    assert.deepEqual(actual, expected);
  });
}
