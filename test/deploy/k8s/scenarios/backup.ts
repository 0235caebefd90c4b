import assert from 'node:assert/strict';
import { withBucket } from '../stage/bucket.ts';
import type { Namespace } from '../stage/namespace.ts';
import { NAME, type Version } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const BACKUP = `${NAME}-backup`;
/** A scheduled run would make a newer backup. */
const ON_DEMAND = ['backup.enabled=true', 'backup.schedule=0 0 29 2 *'];
const FROM_CLAIM = `restore.claim=${BACKUP}`;

/** The restored ensemble has each record from before the backup, and none from after it. */
export async function backUpAndRestore(stage: Stage, more: readonly string[] = []): Promise<void> {
  const { namespace, writer, current } = stage;
  const settings = [...ON_DEMAND, ...more];
  await stage.install(current, { settings });
  const present = await writer.acks();
  await stage.step('back up', () => backUp(namespace, 'before-restore'));
  stage.restored = { present, absent: (await writer.acks()).slice(-1) };

  const restore = (): Promise<void> => reinstall(stage, current, [...settings, FROM_CLAIM]);
  await stage.step('delete the ensemble, and restore 3 members', restore);
  await stage.step('back up again', () => backUp(namespace, 'after-restore'));
}

/** A continuous backup to S3 follows a failover, and all members start from it at once. */
export function continuousBackup(stage: Stage): Promise<void> {
  const { namespace, release, writer, current } = stage;
  const url = 's3://bucket/prod';
  const inJob = (...command: string[]): Promise<string> =>
    release.exec(`deployment/${BACKUP}`, command);
  const untilBackedUp = async (): Promise<void> => {
    const script = 'okapi restore "$0" /conf/copy --exact --json || echo {}; rm -rf /conf/copy';
    const { epochMs } = (await writer.acks()).at(-1)!;
    await namespace.until('the bucket has the last record', async () => {
      const { time } = JSON.parse(await inJob('bash', '-c', script, url));
      return Date.parse(time) > epochMs;
    });
  };
  return withBucket(namespace, async (access) => {
    const settings = [...access, 'backup.enabled=true', 'backup.every=2', `backup.url=${url}`];
    await stage.install(current, { settings });
    await stage.step("delete the leader's pod, and the backup's", async () => {
      await untilBackedUp();
      await namespace.kubectl(['delete', 'pod', (await release.roles()).leader]);
      await namespace.kubectl(['delete', 'pod', '-l', 'okapi/task=backup']);
      await namespace.kubectl(['rollout', 'status', `deployment/${BACKUP}`]);
    });
    const present = await writer.acks();
    const to = new Date().toISOString();
    await writer.acks();
    stage.restored = { present, absent: (await writer.acks()).slice(-1) };
    await untilBackedUp();

    await stage.step('delete the ensemble, and restore all members', () =>
      reinstall(stage, current, [
        ...settings,
        `restore.url=${url}`,
        `restore.to=${to}`,
        'restore.clientsStopped=true',
      ]),
    );
    await stage.step('delete a volume, which is not restored again', async () => {
      const pod = `${NAME}-0`;
      await namespace.kubectl(['delete', `pvc/data-${pod}`, `pod/${pod}`, '--wait=false']);
      await release.untilReady();
      assert.match(await namespace.kubectl(['logs', pod, '-c', 'restore']), /nothing was restored/);
    });
    await stage.step('continue the backup', async () => {
      assert.equal(
        await namespace.kubectl(['get', `deployment/${BACKUP}`, '-o=jsonpath={.spec.replicas}']),
        '0',
      );
      await release.upgrade(current, 'restore.url=', 'restore.to=', 'restore.clientsStopped=false');
      await namespace.kubectl(['rollout', 'status', `deployment/${BACKUP}`]);
      await untilBackedUp();
      await inJob('okapi', 'backup', '--verify', url);
    });
  });
}

/** Follows "Restoring" in docs/helm.md. The members are ready when their wait is over. */
async function reinstall(
  { namespace, release, writer }: Stage,
  version: Version,
  settings: readonly string[],
): Promise<void> {
  await writer.stop();
  await namespace.helm(['uninstall', NAME]);
  const labels = `app.kubernetes.io/instance=${NAME},app.kubernetes.io/name=okapi`;
  await namespace.kubectl(['delete', 'pod,pvc', '-l', labels]);
  assert.deepEqual(await release.members(), []);
  await release.install(version, ...settings);
  await writer.start();
}

/** Runs the CronJob once, and returns its log. */
async function backUp(namespace: Namespace, job: string): Promise<string> {
  const log = (): Promise<string> => namespace.kubectl(['logs', `job/${job}`]);
  await namespace.kubectl(['create', 'job', `--from=cronjob/${BACKUP}`, job]);
  await namespace.until('the backup has ended', async () => {
    const { status } = await namespace.get<{ status: { failed?: number; succeeded?: number } }>(
      'job',
      job,
    );
    if (status.failed) assert.fail(await log());
    return status.succeeded === 1;
  });
  return log();
}
