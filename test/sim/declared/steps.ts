/** Steps that scenarios and planted bugs share. */
import { OpCode } from '../../../protocol/op-code.ts';
import type { SimMember } from '../ensemble/sim-member.ts';
import { Cluster, type ClusterOptions } from './cluster.ts';

/** Time in which a wrong step would have been taken, in ms: several rounds and elections. */
export const LONG_MS = 20_000;

/** Returns a new ensemble with the chart's `tickTime` that has acknowledged writes. */
export async function bootstrapped(size: number, options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = new Cluster({ ensemble: { tickTimeMs: 2000 }, ...options });
  await cluster.resize(size);
  return cluster;
}

/** Cuts the power of servers, which stay down while they are in `set.pending`. */
export function takeDown({ set, ensemble }: Cluster, ...sids: readonly number[]): void {
  for (const sid of sids) {
    set.pending.add(sid);
    set.destroy(ensemble.member(sid));
  }
}

/** Waits until a reconfig is proposed, and returns its leader. */
export async function nextChange(cluster: Cluster): Promise<SimMember> {
  let leader = 0;
  cluster.checkers.proposals.listen((sid, { type }) => {
    if (type === OpCode.reconfig) leader = sid;
  });
  await cluster.until('a change', () => leader !== 0);
  return cluster.ensemble.member(leader);
}

/** Of three voters, leaves the first empty and the second behind. The third is down. */
export async function hideLastWrites(cluster: Cluster): Promise<void> {
  takeDown(cluster, 2);
  await cluster.write();
  takeDown(cluster, 3);
  cluster.loseVolume(cluster.ensemble.member(1));
  cluster.set.pending.delete(2);
}

/** Returns three voters, of which the first leads alone on a volume from before the others. */
export async function splitBrain(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await bootstrapped(1, options);
  const { set, ensemble, rollbacks } = cluster;
  const first = ensemble.member(1);
  const copy = first.copyVolume();
  await cluster.resize(3);
  set.options = { ...set.options, lookupMs: 12_000 };
  cluster.rollBack(first, copy);
  await cluster.until('a split brain', () => rollbacks.hasSplitOff(first));
  set.options = { ...set.options, lookupMs: 0 };
  return cluster;
}
