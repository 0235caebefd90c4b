/** Tests whether the checkers of elections find injected bugs. */
import { ok } from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { Clock, Link, Network } from '../../../election/ports.ts';
import { firstFailure, seedsFrom } from '../runner.ts';
import type { Faults } from './election-profile.ts';
import { ElectionRun } from './election-run.ts';
import type { Sabotage } from './sabotage.ts';

type Planted = {
  readonly bug: string;
  readonly faults: Faults;
  readonly sabotage: Sabotage;
  /** Names of properties. One of them must be violated in one of `seeds` runs. */
  readonly breaks: readonly string[];
  readonly seeds: number;
  /** The search begins with this seed. */
  readonly firstSeed?: number;
};

const BUGS: readonly Planted[] = [
  {
    bug: 'half of the voters are taken for a quorum',
    faults: 'all',
    sabotage: { config: (config) => withQuorum(config, (acks, all) => acks.size * 3 >= all.size) },
    breaks: ['Quorum'],
    seeds: 20,
  },
  {
    bug: 'groups and weights are ignored',
    faults: 'all',
    sabotage: { config: (config) => withQuorum(config, (acks, all) => acks.size * 2 > all.size) },
    breaks: ['Quorum'],
    seeds: 60,
  },
  {
    bug: 'a server of weight 0 may lead',
    faults: 'all',
    sabotage: { config: (config) => withWeightOne(config) },
    breaks: ['Eligibility'],
    seeds: 60,
  },
  {
    bug: 'a vote counts for more than the log holds',
    faults: 'restarts',
    sabotage: {
      lie: ({ zxid, currentEpoch }) => ({ zxid: { hi: zxid.hi, lo: zxid.lo + 5 }, currentEpoch }),
    },
    breaks: ['Candidate'],
    seeds: 3,
  },
  {
    bug: 'nobody waits for somebody better',
    faults: 'calm',
    sabotage: { finalizeWaitMs: 0 },
    // There are two leaders of a round, or a server that is a quorum by itself is elected
    // repeatedly.
    breaks: ['OneLeader', 'Convergence'],
    seeds: 1000,
    firstSeed: 556,
  },
  {
    bug: 'who has a leader does not answer who looks for one',
    faults: 'restarts',
    sabotage: { network: mutedWhenSettled },
    breaks: ['Convergence'],
    seeds: 30,
  },
  {
    bug: 'what was lost is not said again',
    faults: 'all',
    sabotage: { clock: (clock) => withoutLongTimers(clock) },
    breaks: ['Convergence'],
    seeds: 30,
  },
];

for (const { bug, faults, sabotage, breaks, seeds, firstSeed } of BUGS) {
  test(`the simulation finds it if ${bug}`, async (t) => {
    const failure = await firstFailure(seedsFrom({ first: firstSeed, count: seeds }), (seed) =>
      new ElectionRun({ seed, faults, sabotage }).run(),
    );
    ok(breaks.includes(failure.property), failure.message);
    t.diagnostic(failure.summary);
  });
}

/** Returns a configuration with a different definition of a quorum. */
function withQuorum(
  config: QuorumConfig,
  isQuorum: (acks: ReadonlySet<unknown>, voters: ReadonlySet<unknown>) => boolean,
): QuorumConfig {
  const { verifier } = config;
  const containsQuorum: typeof verifier.containsQuorum = (acks) =>
    isQuorum(new Set([...acks].filter((id) => verifier.voters.has(id))), verifier.voters);
  return withVerifier(config, { containsQuorum });
}

function withWeightOne(config: QuorumConfig): QuorumConfig {
  return withVerifier(config, { weightOf: (id) => (config.voters.has(id) ? 1 : 0) });
}

function withVerifier(
  config: QuorumConfig,
  changed: Partial<QuorumConfig['verifier']>,
): QuorumConfig {
  const { verifier, servers, version, text } = config;
  const other = {
    voters: verifier.voters,
    containsQuorum: verifier.containsQuorum.bind(verifier),
    weightOf: verifier.weightOf.bind(verifier),
    ...changed,
  };
  const { members } = config;
  return {
    verifier: other,
    servers,
    version,
    text,
    members,
    voters: verifier.voters,
    equals: (others: QuorumConfig) => config.equals(others),
    hasSameMembers: (others: QuorumConfig) => members === others.members,
    withVersion: (later: QuorumConfig['version']) =>
      withVerifier(config.withVersion(later), changed),
  } as QuorumConfig;
}

/** Returns a network that discards the messages of a server that has a leader. */
function mutedWhenSettled(
  network: Network,
  service: Parameters<NonNullable<Sabotage['network']>>[1],
): Network {
  const muted = (link: Link): Link => ({
    write: (bytes, done) => {
      if (service().peerState === 'LOOKING' || bytes.readInt32BE(0) === -1) link.write(bytes, done);
      else done?.();
    },
    get unsentBytes() {
      return link.unsentBytes;
    },
    pause: () => link.pause(),
    resume: () => link.resume(),
    end: () => link.end(),
    destroy: () => link.destroy(),
  });
  return {
    addressesOf: (host) => network.addressesOf(host),
    dial: (endpoint, timeoutMs, events) => muted(network.dial(endpoint, timeoutMs, events)),
    listen: (endpoint, events) =>
      network.listen(endpoint, {
        onListening: (port) => events.onListening(port),
        onLink: (link, remote) => events.onLink(muted(link), remote),
        onFailed: (reason) => events.onFailed(reason),
      }),
  };
}

/** Returns a clock that ignores timers later than the first notification timeout. */
function withoutLongTimers(clock: Clock): Clock {
  return {
    monotonicMs: () => clock.monotonicMs(),
    setTimer: (delayMs, fire) =>
      delayMs > 300 ? { cancel: () => {} } : clock.setTimer(delayMs, fire),
  };
}
