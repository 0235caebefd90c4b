import type { VipFacts } from '../../vip/vip-facts.ts';

/** Returns the state of this machine for its log: a summary, and a line for each lease. */
export function stateLines({ units, checks, virtualServers }: VipFacts): readonly string[] {
  return [
    `State: leases ${units.length}, checks ${checks.length}, virtual servers ${virtualServers.length}`,
    ...units.map(
      ({ instances, state, epoch, priority, problemCount }) =>
        `(${instances.join(', ')}) state ${state ?? 'starting'}, epoch ${epoch}, priority ${priority}, problems ${problemCount}`,
    ),
  ];
}

/** Returns how often each lease has entered each state, for the log. */
export function statisticsLines({ units }: VipFacts): readonly string[] {
  return [
    'Statistics: changes of state since the start',
    ...units.map(({ instances, changeCounts }) => {
      const counts = [...changeCounts].map(([state, count]) => `${state} ${count}`);
      return `(${instances.join(', ')}) ${counts.join(', ') || 'none'}`;
    }),
  ];
}
