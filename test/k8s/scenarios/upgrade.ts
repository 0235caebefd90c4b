/** Rolling updates, and upgrades in place from earlier charts with their own images. */
import assert from 'node:assert/strict';
import { NAME, type Version } from '../stage/release.ts';
import type { Stage, StepOptions } from '../stage/stage.ts';
import { resize } from './scale.ts';

/** These objects must survive, with their names. */
const KEPT = 'statefulsets,services,persistentvolumeclaims';

export async function changeSetting(stage: Stage): Promise<void> {
  const { release, current } = stage;
  await stage.install();
  await roll(stage, 'change a setting', () => release.upgrade(current, 'config.snapCount=500'));
  for (const size of [5, 3]) {
    const act = (): Promise<void> =>
      release.upgrade(current, `replicas=${size}`, `config.snapCount=${size}000`);
    await stage.step(`change a setting, and the size to ${size}`, act, { size });
  }
}

interface UpgradeOptions {
  readonly settings?: readonly string[];
  readonly rollsBack?: boolean;
  /** What the earlier image needs from the current chart. */
  readonly returnSettings?: readonly string[];
}

/** Goes back as docs/upgrading.md#downgrade says, optionally after the mistake that it names. */
export async function upgradeThree(
  stage: Stage,
  commit: string,
  { settings = [], rollsBack = false, returnSettings = [] }: UpgradeOptions,
): Promise<void> {
  const { release, current } = stage;
  const old = await stage.loadRelease(commit);
  await stage.install(old, { settings });
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current));
  await resize(stage, 5);
  await resize(stage, 3);
  const goBack = async (): Promise<void> => {
    if (rollsBack) await rollBackUntilStuck(stage);
    await release.upgrade({ ...current, tag: old.tag }, 'staticMembers=true', ...returnSettings);
  };
  await roll(stage, 'return to the earlier image', goBack, { to: old });
}

/** The stored members have no client addresses, and the earlier chart sets no `clientPort`. */
async function rollBackUntilStuck({ namespace }: Stage): Promise<void> {
  await namespace.helm(['rollback', NAME, '1']);
  await namespace.until('the last pod has no client port', async () => {
    // There is no log while the pod is replaced.
    const log = await namespace.kubectl(['logs', `${NAME}-2`]).catch(() => '');
    return log.includes('clientPort is missing');
  });
}

/** Curator keeps the last client addresses that it has seen, so they must be all or none. */
export async function unpublish(stage: Stage, commit: string): Promise<void> {
  const { namespace, release, writer, current } = stage;
  const old = await stage.loadRelease(commit);
  const checkPublished = async (count: number): Promise<void> => {
    const counts = await writer.publishedCounts();
    const isAllOrNone = counts.every((it) => it === 0 || it === 3);
    assert(isAllOrNone && counts.at(-1) === count, `the client has seen ${counts} addresses`);
  };
  await stage.install(old);
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current));
  await checkPublished(0);
  // A leader of 0.4.0 would publish the addresses one by one, so the image goes back last.
  await roll(stage, 'return to the earlier chart', () =>
    release.upgrade({ ...old, tag: current.tag }),
  );
  const rollBack = (): Promise<string> => namespace.helm(['rollback', NAME, '1', '--wait']);
  await roll(stage, 'roll back to the earlier image', rollBack, { to: old });
  await checkPublished(3);
}

export async function upgradeAndRollBack(stage: Stage, commit: string): Promise<void> {
  const { namespace, release, current } = stage;
  const old = await stage.loadRelease(commit);
  await stage.install(old);
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current));
  const rollBack = (): Promise<string> => namespace.helm(['rollback', NAME, '1', '--wait']);
  await roll(stage, 'roll back chart and image', rollBack, { to: old });
}

export async function upgradeStandalone(stage: Stage, commit: string): Promise<void> {
  const { release, current } = stage;
  await stage.install(await stage.loadRelease(commit), { size: 1, isStandalone: true });
  await roll(stage, 'upgrade chart and image', () => release.upgrade(current), {
    size: 1,
    kind: 'quorumLoss',
  });
  await resize(stage, 3);
}

/** Two empty members start while the standalone server still has the data. */
export async function upgradeAndGrow(stage: Stage, commit: string): Promise<void> {
  await stage.install(await stage.loadRelease(commit), { size: 1, isStandalone: true });
  const { namespace, release, writer, current } = stage;
  const act = async (): Promise<void> => {
    await release.upgrade(current, 'replicas=3');
    await namespace.until('the empty members have met, and wait', async () => {
      const isRunning = (await release.members())[2]?.status.phase === 'Running';
      return (
        isRunning && /no reply from server 1,/.test(await namespace.kubectl(['logs', `${NAME}-2`]))
      );
    });
    await writer.acks();
    // Kubernetes replaces no pod while others are not ready.
    await namespace.kubectl(['delete', 'pod', `${NAME}-0`]);
  };
  await stage.step('upgrade, and grow to 3 at once', act, { kind: 'quorumLoss' });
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
