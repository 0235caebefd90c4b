import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

/** These objects must survive, with their names. */
const KEPT = 'statefulsets,services,persistentvolumeclaims';

export async function upgrade(stage: Stage): Promise<void> {
  const { namespace, release, current, old } = stage;
  await stage.install(old);
  const before = await release.identities(KEPT);
  const roll = (title: string, act: () => Promise<unknown>): Promise<void> =>
    stage.step(title, async () => {
      const pods = await release.identities('pods');
      await act();
      await release.untilReady();
      assert.equal(await release.identities(KEPT), before);
      for (const { metadata, spec } of await release.members()) {
        assert(!pods.includes(metadata.uid), `${metadata.name} was not replaced`);
        assert.equal(spec.containers[0]?.image, `okapi:${current.tag}`);
      }
    });
  await roll('upgrade chart and image', () => release.upgrade(current));
  await roll('change a setting', () => release.upgrade(current, 'config.snapCount=500'));
  await roll('roll the setting back', () => namespace.helm(['rollback', NAME, '--wait']));
}
