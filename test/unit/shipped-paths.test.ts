/** A reboot or the system's cleaner empties the temporary directories. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { withSlashes } from '../../lib/file-path.ts';
import { inRepository } from '../support/repository.ts';

const TEMPORARY = /(?:\/(?:var\/)?tmp|\/dev\/shm)(?![\w-])[^\s`'",)]*/g;
/** The mentions that are not about stored data, by file. */
const HARMLESS: Readonly<Record<string, readonly string[]>> = {
  'CHANGELOG.md': ['/tmp/zookeeper'],
  'deploy/helm/templates/_config.tpl': ['/tmp'],
  'docs/kerberos.md': ['/tmp/krb5cc_$UID'],
  'docs/reference/data-directory.md': ['/tmp/okapi-lock-*.sock'],
  'docs/reference/kerberos.md': ['/tmp/krb5cc_<uid>'],
  'docs/reference/performance.md': ['/var/tmp'],
  'docs/reference/vip.md': ['/tmp/keepalived.data', '/tmp/keepalived.stats'],
};

/** The help of the commands is in docs/reference/cli.md. */
function shippedFiles(): string[] {
  const { files } = JSON.parse(readFileSync(inRepository('package.json'), 'utf8'));
  const named = (files as string[]).filter((it) => !/^!|dist/.test(it));
  return [...named, 'README.md', 'scripts/release']
    .filter((it) => existsSync(inRepository(it)))
    .flatMap((it) =>
      statSync(inRepository(it)).isDirectory()
        ? readdirSync(inRepository(it), { recursive: true }).map((name) => `${it}/${name}`)
        : [it],
    )
    .map(withSlashes)
    .filter((it) => it !== 'docs/internals/testing.md' && statSync(inRepository(it)).isFile());
}

test('no shipped sample, unit, image, chart or example keeps data in a temporary directory', () => {
  const files = shippedFiles();
  for (const file of ['deploy/archive/conf/zoo_sample.cfg', 'deploy/docker/Dockerfile'])
    assert(files.includes(file), file);
  const found = files.flatMap((file) =>
    (readFileSync(inRepository(file), 'utf8').match(TEMPORARY) ?? [])
      .filter((path) => !HARMLESS[file]?.includes(path))
      .map((path) => `${file}: ${path}`),
  );
  assert.deepEqual(found, []);
});
