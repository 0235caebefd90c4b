/** The steps of "Lost volumes" in docs/helm.md, after `helm uninstall`. */
import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const claimOf = (member: number): string => `data-${NAME}-${member}`;

export async function loseClaims(stage: Stage): Promise<void> {
  await stage.install();
  await stage.step('install again, with two of three claims', () =>
    reinstall(stage, [1], () => installWithout(stage, 1)),
  );
  const installOne = async (): Promise<void> => {
    await stage.namespace.kubectl(['delete', 'configmap', `${NAME}-ensemble`]);
    await stage.release.install(stage.current, 'replicaCount=1', 'config.standaloneEnabled=false');
  };
  const act = (): Promise<void> => reinstall(stage, [1, 2], installOne);
  await stage.step('install again, with one of three claims', act, { size: 1 });
}

async function reinstall(
  stage: Stage,
  lost: readonly number[],
  remedy: () => Promise<void>,
): Promise<void> {
  const { namespace, release, writer } = stage;
  stage.restored = { present: [...stage.restored.present, ...(await writer.acks())], absent: [] };
  await writer.stop();
  await namespace.helm(['uninstall', NAME, '--wait', '--cascade=foreground']);
  await namespace.kubectl(['delete', 'pvc', ...lost.map(claimOf)]);
  await assert.rejects(release.install(stage.current), /cannot start without the claims/);
  await remedy();
  await writer.start();
}

/** A claim that no volume fits holds its member back until the others have a leader. */
async function installWithout(stage: Stage, member: number): Promise<void> {
  const { namespace, release } = stage;
  await namespace.create({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: claimOf(member) },
    spec: {
      storageClassName: 'none',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    },
  });
  const replace = async (): Promise<void> => {
    await namespace.until('the other members are ready', async () => {
      const members = await release.members();
      return members.filter(({ status }) => status.containerStatuses?.[0]?.ready).length === 2;
    });
    await namespace.kubectl([
      'delete',
      `pvc/${claimOf(member)}`,
      `pod/${NAME}-${member}`,
      '--wait=false',
    ]);
  };
  await Promise.all([release.install(stage.current), replace()]);
}
