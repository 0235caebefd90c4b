import { NO_EPOCH_IDS } from '../../../../election/membership/lineage.ts';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import { type ServerId, toServerId } from '../../../../election/membership/server-id.ts';
import type {
  ElectionInput,
  ElectionOptions,
  ElectionOutput,
} from '../../../../election/vote/election-events.ts';
import { FastLeaderElection } from '../../../../election/vote/fast-leader-election.ts';
import { INT64_MINUS_ONE, int64FromHex, int64ToHex } from '../../../../protocol/int64.ts';
import {
  decodeNotification,
  encodeNotification,
  NO_PROPOSAL,
  type OutgoingNotification,
} from '../../../../protocol/notification.ts';

/**
 * History of a candidate: `epoch.counter` of its last zxid, and its currentEpoch if that differs.
 */
export type History = { readonly zxid: string; readonly epoch?: number };

type Flight = { readonly from: ServerId; readonly to: ServerId; readonly body: Buffer };

/** Servers without data, all of Okapi. */
const EMPTY = { hasZnodes: false, epochIds: NO_EPOCH_IDS };

const SILENT = { debug: () => {}, info: () => {}, warn: () => {} };

/** Returns the configuration of an ensemble: participants `1,2,3`, observers `4`. */
export function ensemble(
  participants: readonly number[],
  { observers = [], more = [], version = '0' }: EnsembleOptions = {},
): QuorumConfig {
  const line = (id: number, role: string): string => `server.${id}=zk${id}:2888:3888:${role}`;
  return QuorumConfig.parse(
    [
      ...participants.map((id) => line(id, 'participant')),
      ...observers.map((id) => line(id, 'observer')),
      ...more,
      `version=${version}`,
    ].join('\n'),
  );
}

export type EnsembleOptions = {
  readonly observers?: readonly number[];
  readonly more?: readonly string[];
  readonly version?: string;
};

/**
 * An election that the test drives: it delivers the messages and advances the time. Records a line
 * for each delivered message and each result, which tests compare.
 */
export class ElectionScenario {
  readonly #machines = new Map<ServerId, FastLeaderElection>();
  readonly #config: QuorumConfig;
  readonly #options: Partial<ElectionOptions>;
  /** Configurations of servers that do not have the common one. */
  readonly #others = new Map<number, QuorumConfig>();
  #flights: Flight[] = [];
  #nowMs = 0;
  #lines: string[] = [];

  constructor(config: QuorumConfig, options: Partial<ElectionOptions> = {}) {
    this.#config = config;
    this.#options = options;
  }

  /** Returns the events since the last call. */
  narrative(): readonly string[] {
    return this.#lines.splice(0);
  }

  /** Starts the election of a server. */
  look(id: number, { zxid, epoch }: History, isCandidate: boolean = true): void {
    const value = toZxid(zxid);
    const lo = epoch ?? Math.max(value.hi, 0);
    this.input(id, { kind: 'look', zxid: value, currentEpoch: { hi: 0, lo }, isCandidate });
  }

  /** Starts the process of a server with another configuration. */
  restart(id: number, config: QuorumConfig): void {
    this.crash(id);
    this.#others.set(id, config);
  }

  /** Ends the process of a server. Its state is lost, but messages in flight are not. */
  crash(id: number): void {
    this.#machines.delete(toServerId(id));
    this.#lines.push(`${id} crashes`);
  }

  input(id: number, input: ElectionInput): void {
    const machine = this.machine(id);
    for (const output of machine.step(this.#nowMs, input)) this.#do(toServerId(id), output);
  }

  machine(id: number): FastLeaderElection {
    const sid = toServerId(id);
    const known = this.#machines.get(sid);
    if (known !== undefined) return known;
    const committed = this.#others.get(id) ?? this.#config;
    const isObserver = committed.servers.get(sid)?.role === 'observer';
    const machine = new FastLeaderElection(
      {
        myId: sid,
        learnerType: isObserver ? 'observer' : 'participant',
        committed,
        lastSeen: null,
        reconfigEnabled: false,
        lineage: () => EMPTY,
        minNotificationIntervalMs: 200,
        maxNotificationIntervalMs: 60_000,
        finalizeWaitMs: 200,
        ...this.#options,
      },
      SILENT,
    );
    this.#machines.set(sid, machine);
    return machine;
  }

  /**
   * Delivers all messages in flight and those that result from them, oldest first. `keep` returns
   * false for lost messages.
   */
  deliver(keep: (from: number, to: number) => boolean = () => true): void {
    for (;;) {
      const flight = this.#flights.shift();
      if (flight === undefined) return;
      const { from, to, body } = flight;
      // A message of a server to itself cannot be lost.
      if (!this.#machines.has(to) || (from !== to && !keep(from, to))) continue;
      const notification = decodeNotification(body)!;
      if (from !== to) this.#lines.push(`${from} > ${to}  ${shown(notification)}`);
      this.input(to, { kind: 'notification', from, notification });
    }
  }

  /** Advances the time. Deadlines expire in order. */
  pass(ms: number): void {
    const end = this.#nowMs + ms;
    for (;;) {
      const due = [...this.#machines]
        .map(([id, machine]) => ({ id, at: machine.deadline ?? Number.POSITIVE_INFINITY }))
        .sort((a, b) => a.at - b.at)[0];
      if (due === undefined || due.at > end) break;
      this.#nowMs = due.at;
      this.input(due.id, { kind: 'timeout', delivered: true });
    }
    this.#nowMs = end;
  }

  /** Lets the deadline of one server expire, as if its clock were ahead by `ms`. */
  expire(id: number, ms: number): void {
    const outputs = this.machine(id).step(this.#nowMs + ms, { kind: 'timeout', delivered: true });
    for (const output of outputs) this.#do(toServerId(id), output);
  }

  #do(id: ServerId, output: ElectionOutput): void {
    switch (output.kind) {
      case 'send':
        this.#flights.push({
          from: id,
          to: output.to,
          body: encodeNotification(output.notification),
        });
        break;
      case 'elected': {
        const { role, vote, supporters } = output;
        const by = [...supporters].sort((a, b) => a - b).join(' ');
        const round = int64ToHex(vote.electionEpoch);
        this.#lines.push(
          `${id} is ${role}${role === 'LEADING' ? '' : ` ${vote.leader}`} (round ${round}; for it ${by})`,
        );
        break;
      }
      case 'revoked':
        this.#lines.push(`${id} looks again`);
        break;
      case 'connectAll':
        this.#lines.push(`${id} connects to all`);
        break;
      case 'newerConfig':
        this.#lines.push(
          `${id} hears from ${output.from} of configuration ${int64ToHex(output.config.version)}`,
        );
        break;
      case 'voterLooks':
        if (this.machine(id).peerState !== 'LEADING') break;
        this.#lines.push(`${id} hears that ${output.from} looks`);
        break;
      case 'voteNeeded':
        this.#lines.push(`the vote of ${id} is needed`);
        break;
      case 'conflict':
        this.#lines.push(`${id} does not follow ${output.with}: ${output.conflict}`);
        break;
      case 'otherList': {
        const { from, list, isUnsafe } = output;
        const how = isUnsafe ? 'unsafe' : 'other';
        this.#lines.push(`${id} hears from ${from} of ${how} voters ${[...list.voters]}`);
        break;
      }
      case 'emptyLeader':
        this.#lines.push(`${id} finds that ${output.id} leads epoch ${output.epoch} without data`);
        break;
    }
  }
}

/** Parses a zxid: `1.7` is 0x100000007, and `-1` is that of an unknown history. */
export function toZxid(text: string): { hi: number; lo: number } {
  if (text === '-1') return INT64_MINUS_ONE;
  const [epoch = '', counter = ''] = text.split('.');
  return { hi: Number.parseInt(epoch, 16), lo: Number.parseInt(counter, 16) };
}

/** Returns a notification as text, for example `LOOKING 3 epoch 1 zxid 1.7 round 2`. */
function shown({
  state,
  leader,
  zxid,
  electionEpoch,
  peerEpoch,
}: Omit<OutgoingNotification, 'config'>): string {
  const round = int64ToHex(electionEpoch);
  if (leader.hi === NO_PROPOSAL.hi) return `${state} nobody round ${round}`;
  const showZxid = zxid.hi < 0 ? '-1' : `${zxid.hi.toString(16)}.${zxid.lo.toString(16)}`;
  return `${state} ${int64ToHex(leader)} epoch ${int64ToHex(peerEpoch)} zxid ${showZxid} round ${round}`;
}

/** Returns the round of a notification that the test creates. */
export function round(hex: string): { hi: number; lo: number } {
  return int64FromHex(hex)!;
}
