import { setTimeout as delay } from 'node:timers/promises';
import { burst } from './burst.ts';
import { flood } from './flood.ts';
import { outage } from './outage.ts';
import type { Incident, Scene } from './scene.ts';

export type IncidentName = 'burst' | 'flood' | 'kill' | 'freeze' | 'outage';

/** In the order of a round. */
export const INCIDENTS: Readonly<Record<IncidentName, Incident>> = {
  burst,
  flood,
  kill,
  freeze,
  outage,
};

/** Kills the leader, unless that is the veteran, or now and then a follower. */
async function kill({ members, veteran, random, ms }: Scene): Promise<string> {
  const leader = await members.leader();
  const others = members.all.filter((member) => member !== veteran);
  const victim = leader !== veteran && random.chance(70) ? leader : random.pick(others);
  await victim.kill();
  await delay(random.below(ms / 2));
  return `server ${victim.sid}, ${victim === leader ? 'the leader' : 'a follower'}`;
}

/** Some freezes are too short to be noticed. In others, the member loses its role and clients. */
async function freeze({ members, random, ms }: Scene): Promise<string> {
  const leader = await members.leader();
  const victim = random.chance(50) ? leader : random.pick(members.all);
  const frozenMs = random.between(100, ms);
  await victim.freeze(frozenMs);
  return `server ${victim.sid}, ${victim === leader ? 'the leader' : 'a follower'}, for ${frozenMs} ms`;
}
