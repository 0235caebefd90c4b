import { parseConfig, withMyid } from '../../../config/config.ts';
import type { Config } from '../../../config/config-type.ts';
import { type ServerId, toServerId } from '../../../election/membership/server-id.ts';
import type { BandwidthOptions } from '../bandwidth.ts';
import { SimPeerNetwork } from '../peer-network.ts';
import { hostName, type MemberObserver, SimMember } from './sim-member.ts';
import type { World } from './world.ts';

export type EnsembleOptions = {
  readonly voterCount: number;
  readonly observerCount: number;
  readonly tickTimeMs: number;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /** Additional lines in the zoo.cfg of every server. */
  readonly settings: Readonly<Record<string, string | number | boolean>>;
  /** Settings for which the units in zoo.cfg are too large. */
  readonly config: Partial<Config>;
  /** Additional settings of single servers, by sid. */
  readonly configOf?: Readonly<Record<number, Partial<Config>>>;
  /**
   * Whether each server has a zoo.cfg on its disk, and reads it at each start. It then finds
   * changes by reconfig.
   */
  readonly hasFiles?: boolean;
  /** Server lines of each server's zoo.cfg, by sid, if they differ. */
  readonly serversOf?: (sid: number) => readonly string[];
  /** Configuration version of each server, in order of sid; 0 for none. */
  readonly configVersions?: readonly number[];
  /** Minimum and maximum latency of a message, in ms. */
  readonly latencyMs: readonly [low: number, high: number];
  /** See PeerNetworkOptions. */
  readonly synRetryMs?: number;
  /** Absent if it is unlimited. */
  readonly bandwidth?: BandwidthOptions;
  /** Maximum deviation of a clock's speed, in thousandths. */
  readonly clockSkewPermille: number;
  readonly diskBytes: number;
};

export const QUIET_ENSEMBLE: EnsembleOptions = {
  voterCount: 3,
  observerCount: 0,
  tickTimeMs: 500,
  initLimitTicks: 10,
  syncLimitTicks: 5,
  settings: {},
  config: {},
  latencyMs: [0, 2],
  clockSkewPermille: 0,
  diskBytes: 1 << 30,
};

/**
 * The servers of an ensemble, each on its own machine, and the network that connects them and their
 * clients.
 */
export class Ensemble {
  readonly options: EnsembleOptions;
  readonly network: SimPeerNetwork;
  readonly members: readonly SimMember[];

  constructor(options: EnsembleOptions, world: World, observer: MemberObserver) {
    this.options = options;
    const { random, clock } = world;
    this.network = new SimPeerNetwork({
      clock,
      random: random.fork(),
      latencyMs: options.latencyMs,
      bandwidth: options.bandwidth,
      synRetryMs: options.synRetryMs,
    });
    const skew = options.clockSkewPermille;
    this.members = sidsOf(options).map((sid) => {
      const text = configText(options, options.serversOf?.(sid) ?? serverLines(options));
      const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
      const complete = (read: Config): Config => ({
        ...withMyid(read, `${sid}\n`),
        preAllocBytes: 0,
        ...withVersion(read, options.configVersions?.[sid - 1] ?? 0),
        ...options.config,
        ...options.configOf?.[sid],
      });
      const member = {
        sid,
        config: complete(config),
        file: options.hasFiles === true ? { text, complete } : null,
        seed: random.next(),
        clockRate: 1 + random.between(-skew, skew) / 1000,
        diskBytes: options.diskBytes,
      };
      return new SimMember(member, world, this.network, observer);
    });
    world.actors = this.members;
  }

  /** Quorum configuration in each zoo.cfg at the beginning, as text. */
  get initialMembers(): string {
    return serverLines(this.options).join('\n');
  }

  /** Returns the text of a zoo.cfg with these server lines. */
  configOf(servers: readonly string[]): string {
    return configText(this.options, servers);
  }

  start(): void {
    for (const member of this.members) member.start();
  }

  member(sid: number): SimMember {
    const member = this.members.find((each) => each.sid === sid);
    if (member === undefined) throw new RangeError(`there is no server ${sid}`);
    return member;
  }
}

function sidsOf({ voterCount, observerCount }: EnsembleOptions): ServerId[] {
  return Array.from({ length: voterCount + observerCount }, (_, i) => toServerId(i + 1));
}

function serverLines(options: EnsembleOptions): readonly string[] {
  return sidsOf(options).map((sid) => {
    const role = sid > options.voterCount ? ':observer' : '';
    return `server.${sid}=${hostName(sid)}:2888:3888${role}`;
  });
}

function configText(options: EnsembleOptions, servers: readonly string[]): string {
  const { tickTimeMs, initLimitTicks, syncLimitTicks, settings } = options;
  return [
    'dataDir=/data',
    'clientPort=2181',
    `tickTime=${tickTimeMs}`,
    `initLimit=${initLimitTicks}`,
    `syncLimit=${syncLimitTicks}`,
    // A simulated disk has no cache, so writes without a sync would delay the log.
    ...Object.entries({ 'history.authors': false, ...settings }).map(
      ([key, value]) => `${key}=${value}`,
    ),
    ...servers,
    '',
  ].join('\n');
}

function withVersion({ ensemble }: Config, version: number): Partial<Config> {
  if (ensemble === null || version === 0) return {};
  return { ensemble: { ...ensemble, quorum: ensemble.quorum.withVersion({ hi: 1, lo: version }) } };
}
