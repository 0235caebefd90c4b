/** Changes of the number of members. */
import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

/** 1 → 3 → 5 → 1 → 3. In the last step, the volumes have an earlier state. */
export async function scale(stage: Stage): Promise<void> {
  const { namespace, release, current } = stage;
  await stage.install(current, { size: 1 });
  await resize(stage, 3);
  await resize(stage, 5);
  await stage.writeToLastMember();
  const rollBack = (): Promise<string> => namespace.helm(['rollback', NAME, '1', '--wait']);
  await stage.step('helm rollback to 1', rollBack, { size: 1, keptPods: 1 });
  await stage.step('kubectl scale to 3', () => release.scale(3), { keptPods: 1 });
}

/** Returns the scenario that installs the first size, and upgrades to each of the others. */
export function scaleThrough(
  first: number,
  ...sizes: readonly number[]
): (stage: Stage) => Promise<void> {
  return async (stage) => {
    await stage.install(stage.current, { size: first });
    for (const size of sizes) await resize(stage, size);
  };
}

/** The leader dies when the first of two members has been removed, or added. */
export async function killDuringChange(stage: Stage): Promise<void> {
  const { release } = stage;
  await stage.install(stage.current, { size: 5 });
  for (const size of [3, 5]) {
    const act = async (): Promise<void> => {
      const leader = await release.pod((await release.roles()).leader);
      assert(leader.metadata.name < `${NAME}-3`, 'a surplus leader hands over before the kill');
      await beginChange(stage, size);
      await release.kill(leader);
    };
    await stage.step(`kill the leader on the way to ${size}`, act, {
      size,
      kind: 'crash',
      keptPods: 3,
    });
  }
}

export async function reverseChange(stage: Stage): Promise<void> {
  const { release } = stage;
  await stage.install();
  const reverse = (title: string, keptPods: number, begin: () => Promise<void>): Promise<void> =>
    stage.step(title, () => begin().then(() => release.scale(3)), { keptPods });
  await reverse('3 → 5, and back at once', 3, () => release.scale(5));
  await reverse('3 → 5, and back after the first vote', 3, () => beginChange(stage, 5));
  await stage.writeToLastMember();
  await reverse('3 → 1, and back at once', 1, () => release.scale(1));
  await reverse('3 → 1, and back after the first removal', 1, () => beginChange(stage, 1));
}

/** The leader is surplus. Then the surplus members stop without knowing that they are. */
export async function scaleDown(stage: Stage): Promise<void> {
  const { namespace, release, current } = stage;
  const first = `${NAME}-0`;
  await stage.install();
  await stage.step('delete pod 0, so that another one leads', () =>
    namespace.kubectl(['delete', 'pod', first]),
  );
  assert.notEqual((await release.roles()).leader, first);
  await resize(stage, 1);
  await resize(stage, 3);
  await stage.outage(
    '3 → 1 without the Role waits for 3',
    async () => {
      await namespace.kubectl(['delete', 'rolebinding', `${NAME}-members`]);
      await release.scale(1);
      await namespace.until(
        'one member is left',
        async () => (await release.members()).length === 1,
      );
      await namespace.until('it says why it waits', async () => {
        const status = await release.exec(first, ['sh', '-c', 'okapi status 2>&1 || true']);
        return /no reply from servers 2, 3.*RoleBinding/.test(status.replace(/\s+/g, ' '));
      });
      await release.scale(3);
      await release.upgrade(current);
    },
    { keptPods: 1 },
  );
}

/** The step that changes the size by the values of the chart, and restarts no member. */
export async function resize(stage: Stage, size: number): Promise<void> {
  const { release, current } = stage;
  const from = (await release.members()).length;
  if (size < from) await stage.writeToLastMember();
  await stage.step(`${from} → ${size}`, () => release.upgrade(current, `replicaCount=${size}`), {
    size,
    keptPods: Math.min(from, size),
  });
}

/** Scales, and resolves when the first member has been added or removed. */
async function beginChange({ release, writer }: Stage, size: number): Promise<void> {
  const members = await release.members();
  await Promise.all([
    writer.untilVotersChange(members[0]!.status.podIP, members.length),
    release.scale(size),
  ]);
}
