/** Rolling updates, and upgrades in place from the last chart with its own image. */
import assert from 'node:assert/strict';
import { LAST_RELEASE } from '../../../support/last-release.ts';
import { NAME, type Version } from '../stage/release.ts';
import type { Stage, StepOptions } from '../stage/stage.ts';
import { resize } from './scale.ts';

/** These objects must survive, with their names. */
const KEPT = 'statefulsets,services,persistentvolumeclaims';
/** Without it, the last release cannot resume new sessions; see the changelog. */
const FOR_ROLLBACK = 'config.apacheSessionPasswords=true';

export async function changeSetting(stage: Stage): Promise<void> {
  const { release, current } = stage;
  await stage.install();
  await roll(stage, 'change a setting', () => release.upgrade(current, 'config.snapCount=500'));
  for (const size of [5, 3]) {
    const act = (): Promise<void> =>
      release.upgrade(current, `replicaCount=${size}`, `config.snapCount=${size}000`);
    await stage.step(`change a setting, and the size to ${size}`, act, { size });
  }
}

/** A key that reloads reaches each member, and no pod or container restarts. */
export async function reloadSetting(stage: Stage): Promise<void> {
  const { namespace, release, current } = stage;
  await stage.install();
  const act = async (): Promise<void> => {
    await release.upgrade(current, 'config.4lw\\.commands\\.whitelist=*', 'config.maxCnxns=500');
    for (const { metadata } of await release.members()) {
      await namespace.until(`${metadata.name} has reloaded`, async () =>
        (await namespace.kubectl(['logs', metadata.name])).includes('maxCnxns: default -> 500'),
      );
    }
  };
  await stage.step('change keys that reload', act, { keptPods: 3 });
}

/** The earlier image would ignore the keys that reload, so the rollout stops at its first pod. */
export async function upgradeThree(stage: Stage): Promise<void> {
  const { namespace, release, current } = stage;
  const old = await stage.loadRelease(LAST_RELEASE.commit);
  await stage.install(old);
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current, FOR_ROLLBACK));
  await resize(stage, 5);
  await resize(stage, 3);
  const tryOldImage = async (): Promise<void> => {
    await release.beginUpgrade({ ...current, tag: old.tag });
    await namespace.until('the earlier image is refused', async () => {
      const log = await namespace.kubectl(['logs', `${NAME}-2`]).catch(() => '');
      return log.includes('needs-an-image-with-liveConfigFile');
    });
    await release.upgrade(current);
  };
  await stage.step('try the earlier image with this chart', tryOldImage, { keptPods: 2 });
}

export async function upgradeAndRollBack(stage: Stage): Promise<void> {
  const { namespace, release, current } = stage;
  const old = await stage.loadRelease(LAST_RELEASE.commit);
  await stage.install(old);
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current, FOR_ROLLBACK));
  const rollBack = (): Promise<string> => namespace.helm(['rollback', NAME, '1', '--wait']);
  await roll(stage, 'roll back chart and image', rollBack, { to: old });
}

/** The step that replaces each pod, and nothing else. */
function roll(
  stage: Stage,
  title: string,
  act: () => Promise<unknown>,
  { to = stage.current, ...options }: StepOptions & { readonly to?: Version } = {},
): Promise<void> {
  const { release } = stage;
  const checked = async (): Promise<void> => {
    const before = await release.identities(KEPT);
    const pods = await release.identities('pods');
    await act();
    await release.untilReady();
    assert.equal(await release.identities(KEPT), before);
    for (const { metadata, spec } of await release.members()) {
      assert(!pods.includes(metadata.uid), `${metadata.name} was not replaced`);
      assert.equal(spec.containers[0]?.image, `okapi:${to.tag}`);
    }
  };
  return stage.step(title, checked, options);
}
