import type { Burst } from './burst.ts';
import type { Leadership } from './checkers/leadership.ts';
import type { Stage } from './stage.ts';

/** Starts the burst, causes the trouble of the run, and says which elections that justifies. */
export async function causeTrouble(
  stage: Stage,
  burst: Burst,
  leadership: Leadership,
): Promise<void> {
  const { world, machines, profile } = stage;
  const { random } = world;
  const { all, voters, majority, syncLimitMs } = machines;
  const leader = machines.leader!;
  const learner = random.pick(all.filter((it) => it !== leader));
  const follower = random.pick(voters.filter((it) => it !== leader));
  // Without these, the quorum needs every other voter.
  const spares = voters.filter((it) => it !== leader && it !== follower).slice(majority - 2);
  const slow = profile.slowPart;
  const intoBurst = async (): Promise<void> => {
    const restBytes = (burst.missingBytes * random.between(30, 99)) / 100;
    burst.start();
    await world.runUntil(() => burst.missingBytes <= restBytes, Infinity);
    await world.run(random.below(burst.isDone ? profile.tickTimeMs : 50));
  };
  const untilJudged = (): Promise<void> =>
    world.run(machines.settledAtMs - world.nowMs + syncLimitMs);

  switch (profile.trouble) {
    case 'nothing':
      return burst.start();
    case 'a learner is slow':
      machines.set([learner], slow);
      return burst.start();
    case 'a needed follower is slow':
      machines.set(spares, 'down');
      machines.set([follower], slow);
      await untilJudged();
      return burst.start();
    case 'a slow follower becomes needed':
      machines.set([follower], slow);
      await intoBurst();
      // The leader may have dropped it while it was not needed (docs/guarantees.md#failure-model).
      if (!leadership.isFollowedBy(follower)) leadership.allow(1);
      machines.set(spares, 'down');
      machines.caughtUpAtMs = world.nowMs + Math.ceil(burst.writtenBytes / profile.slowRate);
      return untilJudged();
    case 'a member rejoins':
      machines.set([learner], 'down');
      await intoBurst();
      machines.set([learner], random.pick(['well', slow] as const));
      return untilJudged();
    case "the leader's disk is slow":
      machines.set([leader], 'slow disk');
      return burst.start();
    case 'all disks are slow':
      machines.set(all, 'slow disk');
      return burst.start();
    case 'the leader fails':
      await intoBurst();
      leadership.allow(1);
      machines.set([leader], 'down');
      return untilJudged();
    case "a learner's disk hangs":
      await intoBurst();
      machines.set([learner], 'hung disk');
      return untilJudged();
    case "the leader's disk hangs":
      await intoBurst();
      leadership.allow(1);
      machines.set([leader], 'hung disk');
      return untilJudged();
    case 'a needed disk hangs':
      machines.set(spares, 'down');
      await intoBurst();
      leadership.allow(2);
      machines.set([random.pick([leader, follower])], 'hung disk');
      await untilJudged();
      machines.set(spares, 'well');
      return untilJudged();
    case 'all disks hang':
      await intoBurst();
      leadership.allow(2);
      machines.set(all, 'hung disk');
      await untilJudged();
      machines.set(all.toSpliced(random.below(all.length), 1), 'well');
      return untilJudged();
    case 'all disks crawl':
      await intoBurst();
      leadership.allow(2);
      machines.set(all, 'crawling disk');
      return world.run(15 * syncLimitMs);
  }
}
