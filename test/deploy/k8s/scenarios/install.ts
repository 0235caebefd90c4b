import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';
import { backUpAndRestore } from './backup.ts';

/** As OpenShift chooses it: unknown to the image, and with the group 0. */
const ANY_USER = 1_000_680_000;

export async function install(stage: Stage): Promise<void> {
  await stage.install();
  await helmTest(stage);
}

/** Runs members, test, backup and restore as an arbitrary user, with a volume for the log. */
export async function anyUser(stage: Stage): Promise<void> {
  const ids = [`runAsUser=${ANY_USER}`, 'runAsGroup=0', `fsGroup=${ANY_USER}`];
  await backUpAndRestore(stage, [
    ...ids.map((it) => `podSecurityContext.${it}`),
    'dataLogDir=/datalog',
  ]);
  await helmTest(stage);
  const owners = ['stat', '--format=%u', '/data/version-2', '/datalog/version-2'];
  assert.equal(await stage.release.exec(`${NAME}-0`, owners), `${ANY_USER}\n`.repeat(2));
  const asRoot = ['run', 'root', '--image=okapi', '--dry-run=server'];
  await assert.rejects(stage.namespace.kubectl(asRoot), /violates PodSecurity "restricted/);
}

function helmTest(stage: Stage): Promise<void> {
  return stage.step('helm test', async () => {
    assert.match(await stage.namespace.helm(['test', NAME, '--logs']), /wrote and read/);
  });
}
