/**
 * Unchanged kazoo in two versions (of PyPI and of Debian): a test program for its recipes and
 * client features, and kazoo's own test suite against a running server.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { runChecks, runProgram, skipUnless } from '../../support/program.ts';
import { OKAPI, TARGETS } from '../../support/targets.ts';

const PYTHON_FOLDER = path.resolve(import.meta.dirname, '../../../../test/compat/python');
const VENV_PYTHON = path.join(PYTHON_FOLDER, 'target/venv/bin/python');
const DEBIAN_PYTHON = '/usr/bin/python3';

const KAZOOS = [
  {
    name: 'kazoo from PyPI',
    python: VENV_PYTHON,
    skip: skipUnless(
      existsSync(VENV_PYTHON),
      `there is no ${VENV_PYTHON}: python3 -m venv test/compat/python/target/venv && ` +
        'test/compat/python/target/venv/bin/pip install -r test/compat/python/requirements.txt',
    ),
  },
  {
    name: "Debian's kazoo",
    python: DEBIAN_PYTHON,
    skip: skipUnless(
      existsSync('/usr/lib/python3/dist-packages/kazoo'),
      'the Debian package python3-kazoo is not installed',
    ),
  },
] as const;

/** The modules of kazoo.tests that need a server. The others test kazoo alone. */
const SUITE_MODULES = [
  'barrier',
  'cache',
  'client',
  'connection',
  'counter',
  'election',
  'interrupt',
  'lease',
  'lock',
  'partitioner',
  'party',
  'queue',
  'watchers',
] as const;

/**
 * These tests need an ensemble: reconfig, and a server that has lost its quorum. They fail on a
 * standalone Apache server too.
 */
const NEEDS_AN_ENSEMBLE = 'not TestReconfig and not TestReadOnlyMode and not TestSSLClient';
/**
 * This test races with itself, on a closed client: if the cache's thread completes the first of its
 * three calls before the second is made, INITIALIZED comes with two calls outstanding.
 */
const RACES_WITHOUT_SERVER = 'not test_exception_suppressed';

// The programs mostly wait for sessions and timeouts, so running them in parallel takes little more
// time than the longest.
describe('kazoo', { concurrency: true }, () => {
  for (const target of TARGETS) {
    for (const kazoo of KAZOOS) {
      test(`${kazoo.name}: recipes and client features against ${target.name}`, {
        skip: target.skip || kazoo.skip,
      }, async (t) => {
        const server = await target.start(t);
        await runChecks(t, {
          command: kazoo.python,
          args: [path.join(PYTHON_FOLDER, 'recipes.py'), `127.0.0.1:${server.port}`],
          timeoutMs: 540_000,
        });
      });
    }
  }

  const [pypi] = KAZOOS;
  test(`kazoo's own test suite against ${OKAPI.name}`, {
    skip: OKAPI.skip || pypi.skip,
  }, async (t) => {
    const server = await OKAPI.start(t);
    const result = await runProgram({
      command: pypi.python,
      args: [
        ...['-m', 'pytest', '-q', '-rfE', '--tb=short', '--timeout=60'],
        ...['-p', 'external_server', '-p', 'no:cacheprovider', '-W', 'ignore'],
        ...['-k', `${NEEDS_AN_ENSEMBLE} and ${RACES_WITHOUT_SERVER}`, '--pyargs'],
        ...SUITE_MODULES.map((name) => `kazoo.tests.test_${name}`),
      ],
      env: {
        KAZOO_TEST_SERVER: `127.0.0.1:${server.port}`,
        PYTHONPATH: PYTHON_FOLDER,
        PYTHONDONTWRITEBYTECODE: '1',
      },
      timeoutMs: 540_000,
    });
    const summary = result.stdout.split('\n').slice(-60).join('\n');
    assert.equal(result.exitCode, 0, summary);
    t.diagnostic(result.stdout.trimEnd().split('\n').at(-1) ?? '');
  });
});
