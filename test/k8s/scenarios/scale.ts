import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const REFUSAL = /cannot change the number of members/;

/** 3 → 5 → 3, and once more to 4, whose volume has an earlier state. */
export async function scale(stage: Stage): Promise<void> {
  const { namespace } = stage;
  await stage.install();
  await refuse(stage, { from: 3, to: 5 });
  await resize(stage, 4);
  await resize(stage, 5);
  await refuse(stage, { from: 5, to: 3 });
  const rollBack = async (): Promise<void> => {
    await assert.rejects(namespace.helm(['rollback', NAME, '1', '--wait']));
    assert.match(await namespace.kubectl(['logs', `job/${NAME}-check`]), REFUSAL);
    // Clears the state pending-rollback.
    await namespace.helm(['rollback', NAME, '3', '--wait']);
  };
  await stage.step('a rollback from 5 to 3 is refused', () => keepingPods(stage, rollBack), {
    size: 5,
  });
  for (const size of [4, 3, 4]) await resize(stage, size);
}

/** Revisions of the old chart must be deleted first, since nothing checks a rollback to them. */
export async function scaleOldRelease(stage: Stage): Promise<void> {
  await stage.install(stage.old);
  await resize(stage, 4, 'replicas');
  await refuse(stage, { from: 4, to: 5 }, 'replicas');
  await stage.namespace.kubectl([
    'delete',
    'secret',
    '-l',
    `owner=helm,name=${NAME},status!=deployed`,
  ]);
  await resize(stage, 5, 'replicas');
}

function resize(stage: Stage, size: number, key = 'replicaCount'): Promise<void> {
  const act = (): Promise<void> => stage.release.upgrade(stage.current, `${key}=${size}`);
  // From 4 to 3, one member is gone and one restarts, while the other two still need three votes.
  return stage.step(`change to ${size} members`, act, {
    size,
    kind: size === 3 ? 'quorumLoss' : 'orderly',
  });
}

function refuse(
  stage: Stage,
  { from, to }: { from: number; to: number },
  key = 'replicaCount',
): Promise<void> {
  const act = (): Promise<void> =>
    assert.rejects(stage.release.upgrade(stage.current, `${key}=${to}`), REFUSAL);
  return stage.step(`a change from ${from} to ${to} is refused`, () => keepingPods(stage, act), {
    size: from,
  });
}

async function keepingPods({ release }: Stage, act: () => Promise<void>): Promise<void> {
  const uids = async (): Promise<string[]> =>
    (await release.members()).map((it) => it.metadata.uid);
  const before = await uids();
  await act();
  await release.untilReady();
  assert.deepEqual(await uids(), before, 'members were replaced');
}
