import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import { makeFolder } from '../../support/temp-dir.ts';
import { OLD_CHARTS } from '../images/okapi-image.ts';
import { NAME, type Pod, type Version } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const RENAMED = `${NAME}-okapi`;

/**
 * As a dependency, chart 0.2.0 had the name of the release. Rendered offline, later charts have
 * another name, and so empty volumes, under the labels that the earlier Service selects.
 */
export async function renamedDependency(stage: Stage): Promise<void> {
  const { namespace, release } = stage;
  const current = await asDependency(stage.current);
  await stage.install(await asDependency(await stage.loadRelease(OLD_CHARTS.v2)));
  const refuse = async (): Promise<void> => {
    await release.upgrade(current);
    await namespace.until('the renamed pods have refused to start', async () => {
      const pods = (await release.members()).filter((it) => it.metadata.name.startsWith(RENAMED));
      assert(
        pods.every(({ status }) => status.phase === 'Pending'),
        'a server runs on an empty volume',
      );
      return pods.filter(hasFailedInit).length === 3;
    });
    const log = await namespace.kubectl(['logs', `${RENAMED}-0`, '-c', 'check-name']);
    assert.match(log, new RegExp(`fullnameOverride\\W+${NAME}\\b(?!-)`));
    await namespace.kubectl(['delete', 'statefulset', RENAMED, '--cascade=foreground']);
  };
  await stage.step('the renamed ensemble does not start', refuse, { keptPods: 3 });
  await stage.outage('nor after pruning; keep the earlier name', async () => {
    await namespace.kubectl(['delete', 'statefulset,service', NAME, '--cascade=foreground']);
    await refuse();
    await release.upgrade(current, `fullnameOverride=${NAME}`);
  });
}

function hasFailedInit({ status }: Pod): boolean {
  return status.initContainerStatuses?.some(({ restartCount }) => restartCount > 0) ?? false;
}

async function asDependency({ chart, tag }: Version): Promise<Version> {
  const parent = makeFolder('parent');
  await cp(chart, `${parent}/charts/okapi`, { recursive: true });
  const dependencies = [{ name: 'okapi', version: '*' }];
  await writeFile(
    `${parent}/Chart.yaml`,
    JSON.stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies }),
  );
  return { chart: parent, tag, prefix: 'okapi.' };
}
