/** The events that Curator clients should not notice, unless their own server is lost. */
import type { CuratorSite } from './curator-site.ts';
import { allLinksCut, type Fault, killed, partitioned, paused, suffer } from './faults.ts';
import type { Member } from './member.ts';

/** Disturbs a working site. Resolves with the members whose clients may be disconnected. */
export type Step = () => Promise<readonly Member[]>;

export type SiteEvent = {
  readonly name: string;
  /** Whether Apache ZooKeeper disconnects all clients. Otherwise it disconnects none. */
  readonly apacheDisconnects: boolean;
  /** Smallest ensemble that survives the event. Default 3. */
  readonly minSize?: number;
  /** The site recovers after each step. */
  readonly steps: (site: CuratorSite) => readonly Step[];
};

/**
 * The events in the order in which one ensemble goes through them. Okapi's members remember delays
 * and then wait longer for a silent leader, so the rolling restart precedes the second group of
 * short outages. Reconfigurations are last, because a restart would restore the first zoo.cfg.
 */
export const EVENTS: readonly SiteEvent[] = [
  outage('the leader pauses', 3, (site) => paused(site.leader)),
  outage('the leader pauses', 7, (site) => paused(site.leader)),
  outage('a follower pauses', 3, (site) => paused(site.follower)),
  outage('a follower pauses', 7, (site) => paused(site.follower)),
  outage('a follower is cut off', 3, (site) => partitioned(site, site.follower, 'blackhole')),
  lostLeader('the leader is killed', (site) => killed([site.leader])),
  {
    name: 'two leaders in a row are killed',
    apacheDisconnects: true,
    minSize: 5,
    steps: (site) => [() => killTwoLeaders(site)],
  },
  lostLeader('the leader freezes for good', (site) => paused(site.leader)),
  lostLeader('the leader is cut off for good', (site) =>
    partitioned(site, site.leader, 'blackhole'),
  ),
  { name: 'handover', apacheDisconnects: true, steps: (site) => [() => handOver(site)] },
  { name: 'rolling restart', apacheDisconnects: true, steps: rollingRestart },
  outage('all links are cut', 3, (site) => allLinksCut(site, 'blackhole')),
  {
    name: 'the leader is killed, fsync takes 100 ms',
    apacheDisconnects: true,
    steps: (site) => [() => killWithSlowDisks(site)],
  },
  {
    name: 'a follower is removed and added',
    apacheDisconnects: false,
    steps: (site) => removeAndAdd(site, site.follower),
  },
  {
    name: 'the leader is removed and added',
    apacheDisconnects: true,
    steps: (site) => removeAndAdd(site, site.leader),
  },
];

/** A fault that is shorter than `syncLimit`. */
function outage(name: string, seconds: number, faultOf: (site: CuratorSite) => Fault): SiteEvent {
  return {
    name: `${name} for ${seconds} s`,
    apacheDisconnects: false,
    steps: (site) => [() => suffer(faultOf(site), seconds * 1000).then(() => [])],
  };
}

function lostLeader(name: string, faultOf: (site: CuratorSite) => Fault): SiteEvent {
  return {
    name,
    apacheDisconnects: true,
    steps: (site) => [() => loseLeader(site, faultOf(site))],
  };
}

/** The fault lasts until all clients work without the leader. */
async function loseLeader(site: CuratorSite, fault: Fault): Promise<readonly Member[]> {
  const { leader } = site;
  await fault.begin();
  await site.clients.settle();
  await fault.end();
  return [leader];
}

/** The second leader is killed as soon as it serves, while clients are still catching up. */
async function killTwoLeaders(site: CuratorSite): Promise<readonly Member[]> {
  const first = site.leader;
  await first.kill();
  const second = await site.ensemble.leader();
  await loseLeader(site, killed([second]));
  await first.start();
  return [first, second];
}

async function killWithSlowDisks(site: CuratorSite): Promise<readonly Member[]> {
  const slowDisks = site.slowDisks(100);
  await slowDisks.begin();
  await site.clients.settle();
  const lost = await loseLeader(site, killed([site.leader]));
  await slowDisks.end();
  return lost;
}

/** Apache ZooKeeper has no handover; its operator restarts the leader. */
async function handOver(site: CuratorSite): Promise<readonly Member[]> {
  if (site.leader.isApache) return restart(site.leader);
  await site.handOver();
  return [];
}

/** The leader is last, as with `okapi restart --rolling`. */
function rollingRestart({ ensemble, leader }: CuratorSite): readonly Step[] {
  const followers = ensemble.all.filter((member) => member !== leader);
  return [...followers, leader].map((member) => () => restart(member));
}

async function restart(member: Member): Promise<readonly Member[]> {
  await member.stop();
  await member.start();
  return [member];
}

/** A removed server follows without a vote, as a new one does before it is added. */
function removeAndAdd({ clients }: CuratorSite, member: Member): readonly Step[] {
  return [
    () => clients.removeMember(member.sid).then(() => [member]),
    () => clients.addMember(`server.${member.sid}=${member.line}`).then(() => []),
  ];
}
