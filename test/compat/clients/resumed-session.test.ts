/**
 * Unchanged kazoo resumes its session while a write is pending, in ensembles with an Okapi or an
 * Apache leader.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { skipWithoutOkapi } from '../../support/okapi-server.ts';
import { runChecks, skipUnless } from '../../support/program.ts';

const RESUME_PY = path.resolve(import.meta.dirname, '../../../../test/compat/python/resume.py');
const OBSERVER = 3;

const skipWithoutKazoo = skipUnless(
  existsSync('/usr/lib/python3/dist-packages/kazoo'),
  'the Debian package python3-kazoo is not installed',
);

describe('kazoo resumes a session at an Okapi server', { skip: skipWithoutKazoo }, () => {
  for (const [kind, skip] of [
    ['okapi', skipWithoutOkapi()],
    ['apache', skipWithoutApache()],
  ] as const) {
    test(`with a leader of kind ${kind}`, { skip }, async (t) => {
      const ensemble = await Ensemble.make({
        1: { kind },
        2: { kind },
        [OBSERVER]: { kind: 'okapi', role: 'observer' },
      });
      t.after(() => ensemble.remove());
      await ensemble.startAll();
      const { sid } = await ensemble.leader();
      const follower = ensemble.member(sid === 1 ? 2 : 1);
      await runChecks(t, {
        command: '/usr/bin/python3',
        args: [RESUME_PY, ensemble.member(OBSERVER).address, String(follower.server.pid)],
        timeoutMs: 120_000,
      });
    });
  }
});
