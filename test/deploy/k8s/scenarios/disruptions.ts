/** What happens to the pods and volumes of a release without Helm. */
import assert from 'node:assert/strict';
import type { Namespace } from '../stage/namespace.ts';
import type { Stage } from '../stage/stage.ts';

export async function deleteLeader(stage: Stage): Promise<void> {
  await stage.install();
  // The second time, the quorum needs the member that has just got a new address.
  for (const title of ["delete the leader's pod", "delete the next leader's pod"]) {
    await stage.step(title, async () => {
      await stage.namespace.kubectl(['delete', 'pod', (await stage.release.roles()).leader]);
    });
  }
  const { release } = stage;
  const kill = async (): Promise<void> =>
    release.kill(await release.pod((await release.roles()).leader));
  await stage.step('kill the leader', kill, { kind: 'crash' });
}

/** As when one node after the other is drained. */
export async function evict(stage: Stage): Promise<void> {
  const { namespace, release } = stage;
  await stage.install();
  await stage.step('evict all, as fast as the budget allows', async () => {
    const { leader, followers } = await release.roles();
    const before = (await release.members()).map(({ metadata }) => metadata.uid);
    const pods = [...followers, leader];
    for (const [at, pod] of pods.entries()) {
      await namespace.until(`${pod} can be evicted`, () => tryEviction(namespace, pod));
      assert(
        !(await tryEviction(namespace, pods.at(at - 1)!)),
        'the budget allows a second eviction',
      );
    }
    await release.untilReady();
    assert((await release.members()).every(({ metadata }) => !before.includes(metadata.uid)));
  });
}

/** Returns false if the disruption budget refuses. */
async function tryEviction(namespace: Namespace, name: string): Promise<boolean> {
  const url = `/api/v1/namespaces/${namespace.name}/pods/${name}/eviction`;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  try {
    await namespace.kubectl(['create', '--raw', url, '-f', '-'], eviction);
    return true;
  } catch (error) {
    if (/violate the pod's disruption budget/.test(`${error}`)) return false;
    throw error;
  }
}

export async function deleteVolume(stage: Stage): Promise<void> {
  const { namespace, release } = stage;
  const replace = async (pod: string): Promise<void> => {
    await release.exec(pod, ['touch', '/data/old-volume']);
    await namespace.kubectl(['delete', `pvc/data-${pod}`, `pod/${pod}`, '--wait=false']);
    await release.untilReady();
    assert.doesNotMatch(await release.exec(pod, ['ls', '/data']), /old-volume/);
  };
  await stage.install();
  await stage.step("delete a follower's volume", async () =>
    replace((await release.roles()).followers[0]!),
  );
  await stage.step("delete the leader's volume", async () =>
    replace((await release.roles()).leader),
  );
}
