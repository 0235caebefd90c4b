/** Follows "Recovering from quorum loss" in docs/helm.md. */
import assert from 'node:assert/strict';
import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

const SURVIVOR = `${NAME}-1`;
const LOST = [`${NAME}-0`, `${NAME}-2`];
const RECOVER = ['okapi', 'recover', '/conf/zoo.cfg', '--yes'];

export async function recoverDeclared(stage: Stage): Promise<void> {
  const { release } = stage;
  await stage.install(stage.current, { settings: ['updateStrategy.type=RollingUpdate'] });
  await stage.outage('try to recover beside a quorum', async () => {
    await stopSurvivor(stage);
    await assert.rejects(release.exec(SURVIVOR, RECOVER), /needs no recovery/);
    await startSurvivor(stage);
  });
  await stage.outage('lose two volumes, and recover', () => loseAndRecover(stage, ['data']));
}

/** The members are declared during the recovery. Each has two volumes. */
export async function recoverStatic(stage: Stage): Promise<void> {
  const { release, current } = stage;
  await stage.install(current, { settings: ['staticMembers=true', 'dataLogDir=/datalog'] });
  await stage.outage('lose two members, and recover', async () => {
    await assert.rejects(stopSurvivor(stage), /remove staticMembers=true/);
    await loseAndRecover(stage, ['data', 'data-log'], 'staticMembers=false');
  });
  await stage.step('return to static members', () =>
    release.upgrade(current, 'staticMembers=true'),
  );
}

async function loseAndRecover(
  stage: Stage,
  volumes: readonly string[],
  ...settings: readonly string[]
): Promise<void> {
  const { namespace, release } = stage;
  const claims = LOST.flatMap((pod) => volumes.map((it) => `pvc/${it}-${pod}`));
  const pods = LOST.map((pod) => `pod/${pod}`);
  await loseVolumes(stage, claims, pods);
  await stopSurvivor(stage, ...settings);
  assert.match(await release.exec(SURVIVOR, RECOVER), /Server 2 is the only member/);
  // Neither a new pod nor a repeated command recovers a second time.
  await restartSurvivor(stage);
  await assert.rejects(release.exec(SURVIVOR, RECOVER), /needs no recovery/);
  // kubectl can wait forever for an object that the StatefulSet has already created again.
  await namespace.kubectl(['delete', '--wait=false', ...claims, ...pods]);
  // Their new pods have started.
  for (const pod of LOST) await untilLogged(stage, pod, /no reply from server/);
  await startSurvivor(stage);
  const kept = await release.exec(SURVIVOR, ['ls', '/data']);
  assert.equal(kept.match(/before-recovery/g)?.length, 1, kept);
}

/** Leaves the pods pending, as the loss of nodes with local volumes does. */
async function loseVolumes(
  { namespace, release }: Stage,
  claims: readonly string[],
  pods: readonly string[],
): Promise<void> {
  for (const claim of claims) {
    const { spec } = await namespace.get<{ spec: { volumeName: string } }>(claim);
    const volume = `pv/${spec.volumeName}`;
    await namespace.kubectl(['delete', volume, '--wait=false']);
    await namespace.kubectl(['patch', volume, '--patch={"metadata":{"finalizers":null}}']);
  }
  await namespace.kubectl(['delete', '--wait=false', ...pods]);
  await namespace.until('the pods are pending', async () => {
    const pending = (await release.members()).filter(({ status }) => status.phase === 'Pending');
    return pending.length === pods.length;
  });
}

async function stopSurvivor(stage: Stage, ...settings: readonly string[]): Promise<void> {
  await stage.release.beginUpgrade(stage.current, `recovery.pod=${SURVIVOR}`, ...settings);
  await restartSurvivor(stage);
}

async function restartSurvivor(stage: Stage): Promise<void> {
  await stage.namespace.kubectl(['delete', 'pod', SURVIVOR]);
  await untilLogged(stage, SURVIVOR, /recovery.pod is set/);
}

async function startSurvivor({ namespace, release, current }: Stage): Promise<void> {
  await release.beginUpgrade(current, 'recovery.pod=');
  await namespace.kubectl(['delete', 'pod', SURVIVOR]);
  await release.untilReady();
}

function untilLogged({ namespace }: Stage, pod: string, line: RegExp): Promise<void> {
  // A pod that has not started has no log.
  const log = (): Promise<string> => namespace.kubectl(['logs', pod]).catch(() => '');
  return namespace.until(`${pod} logs ${line}`, async () => line.test(await log()));
}
