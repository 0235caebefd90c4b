import assert from 'node:assert/strict';
import type { Namespace } from '../stage/namespace.ts';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const BACKUP = `${NAME}-backup`;

/** The restored ensemble has each record from before the backup, and none from after it. */
export async function backUpAndRestore(stage: Stage, more: readonly string[] = []): Promise<void> {
  const { namespace, release, writer, current } = stage;
  // A scheduled run would make a newer backup.
  const settings = ['backup.enabled=true', 'backup.schedule=0 0 29 2 *', ...more];
  await stage.install(current, ...settings);
  const present = await writer.acks();
  await stage.step('back up', () => backUp(namespace, 'before-restore'));
  const absent = (await writer.acks()).slice(-1);

  const restore = async (): Promise<void> => {
    await writer.stop();
    await namespace.helm(['uninstall', NAME, '--wait']);
    const labels = `app.kubernetes.io/instance=${NAME},app.kubernetes.io/name=okapi`;
    await namespace.kubectl(['delete', 'pvc', '-l', labels]);
    await release.install(current, ...settings, 'replicaCount=1', `restore.claim=${BACKUP}`);
    stage.restored = { present, absent };
    await writer.start();
  };
  await stage.step('delete the ensemble, and restore one member', restore, { size: 1 });
  for (const size of [2, 3]) {
    const grow = (): Promise<void> =>
      release.upgrade(current, 'restore.claim=', `replicaCount=${size}`);
    await stage.step(`grow to ${size} members`, grow, { size, kind: 'quorumLoss' });
  }
  await stage.step('back up again', () => backUp(namespace, 'after-restore'));
}

async function backUp(namespace: Namespace, job: string): Promise<void> {
  await namespace.kubectl(['create', 'job', `--from=cronjob/${BACKUP}`, job]);
  await namespace.until('the backup has ended', async () => {
    const { status } = await namespace.get<{ status: { failed?: number; succeeded?: number } }>(
      'job',
      job,
    );
    if (status.failed) assert.fail(await namespace.kubectl(['logs', `job/${job}`]));
    return status.succeeded === 1;
  });
}
