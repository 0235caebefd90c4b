import { OracleVerifier } from '../../../../election/membership/oracle.ts';
import { QuorumConfig } from '../../../../election/membership/quorum-config.ts';
import type { QuorumVerifier } from '../../../../election/membership/quorum-verifier.ts';
import type { ServerId } from '../../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../../election/membership/server-line.ts';
import type { Clock, Network } from '../../../../election/ports.ts';
import type { Leader } from '../../../../election/zab/leader.ts';
import type { EnsembleChange } from '../../../../election/zab/quorum-in-force.ts';
import { equalInt64, INT64_ZERO, int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import { firstZxidOf } from '../../../../protocol/zxid.ts';
import type { Request } from '../../../clients/request/request.ts';
import type { ChangeableEnsemble } from '../../../clients/request/write/prepare-context.ts';
import { ENSEMBLE_CHANGED, type RoleParts } from '../role.ts';

type LeaderMembersParts = Pick<
  RoleParts,
  'serverId' | 'ensemble' | 'host' | 'oracle' | 'log' | 'network' | 'clock'
>;

/** Time limit for resolving the names, in ms. No write is committed meanwhile. */
const RESOLVE_LIMIT_MS = 1000;

/** Members of the ensemble as its leader changes them; see LearnedMembers for the learners. */
export class LeaderMembers implements ChangeableEnsemble {
  readonly #parts: LeaderMembersParts;
  readonly #leader: () => Leader<Request>;
  readonly #onReady: () => void;
  /** The reconfig for which the names of this server are being resolved; null if there is none. */
  #resolving: Request | null = null;

  /** @param onReady called when `isReady` has become true */
  constructor(parts: LeaderMembersParts, leader: () => Leader<Request>, onReady: () => void) {
    this.#parts = parts;
    this.#leader = leader;
    this.#onReady = onReady;
  }

  get committed(): QuorumConfig {
    return this.#parts.host.membership.committed;
  }

  get isChanging(): boolean {
    return this.#parts.host.membership.isChanging;
  }

  get options(): ChangeableEnsemble['options'] {
    const { ensemble } = this.#parts;
    // These keys limit the requests of clients, not the leader's own.
    return ensemble.declared ? { standaloneEnabled: false, multiAddressEnabled: true } : ensemble;
  }

  /** Quorum rule for decisions; while a change is pending, that of both configurations. */
  get verifier(): QuorumVerifier {
    return this.#ruleOf(this.#parts.host.membership.verifier);
  }

  /** The pending change that an earlier leader has proposed; null if there is none. */
  get unfinished(): EnsembleChange | null {
    return this.isChanging ? this.#changeTo(this.#parts.host.membership.proposed) : null;
  }

  /** Servers to which only the pending change gives a vote. */
  get joining(): ReadonlySet<ServerId> {
    const { proposed } = this.#parts.host.membership;
    return new Set([...proposed.voters].filter((id) => !this.committed.voters.has(id)));
  }

  hasQuorumOf(verifier: QuorumVerifier): boolean {
    const isObserver = (sid: ServerId): boolean =>
      this.committed.servers.get(sid)?.role === 'observer';
    return this.#leader().hasQuorumOf(verifier, isObserver);
  }

  /**
   * Gives the configuration of zoo.cfg a version when the first leader is established. It then
   * takes precedence over the files of servers that join later (ZOOKEEPER-1783).
   */
  nameFirst(epoch: number): void {
    if (this.isChanging || !equalInt64(this.committed.version, INT64_ZERO)) return;
    this.#parts.host.membership.propose(this.committed.withVersion(firstZxidOf(epoch)));
  }

  /**
   * Records the change of the ensemble that a transaction contains. Returns null if it has none.
   */
  propose(request: Request): EnsembleChange | null {
    const { txn } = request;
    if (txn?.type !== OpCode.reconfig) return null;
    const { serverId, host } = this.#parts;
    const config = QuorumConfig.parse(String(txn.op.data));
    const change = { ...this.#changeTo(config) };
    const before = this.committed.servers.get(serverId);
    const after = config.servers.get(serverId);
    host.membership.propose(config);
    if (change.keepsLeader || before === undefined || after?.role !== 'participant') return change;
    // As with Apache's server, another name of the same address is no reason to hand over.
    this.#resolving = request;
    void haveSameQuorumAddresses(before, after, this.#parts).then((areSame) => {
      change.keepsLeader = areSame;
      this.#resolving = null;
      this.#onReady();
    });
    return change;
  }

  /** Whether a transaction may be committed: for a reconfig, the next leader must be known. */
  isReady(request: Request): boolean {
    return request !== this.#resolving;
  }

  /** Puts the proposed change into force, because it is committed. */
  activate(designatedLeader: ServerId): void {
    const { host, log } = this.#parts;
    const { proposed } = host.membership;
    log.info({ version: int64ToHex(proposed.version), designatedLeader }, ENSEMBLE_CHANGED);
    host.membership.commit(proposed);
    if (this.#leader().isLeaving) host.designated(designatedLeader);
  }

  /** Returns a change of the ensemble to `config`, as the leader needs it. */
  #changeTo(config: QuorumConfig): EnsembleChange {
    const { serverId, host } = this.#parts;
    const keepsLeader = host.membership.canLeadIn(config, serverId);
    return { verifier: this.#ruleOf(config.verifier), keepsLeader };
  }

  /** Returns the quorum rule of an ensemble, which an oracle extends while there is no follower. */
  #ruleOf(verifier: QuorumVerifier): QuorumVerifier {
    const { oracle } = this.#parts;
    if (oracle === null) return verifier;
    const hasFollower = (): boolean =>
      [...this.#leader().learners].some((it) => it.isForwarding && !it.isObserver);
    return new OracleVerifier(verifier, () => !hasFollower() && oracle());
  }
}

/**
 * Resolves with whether learners reach the same quorum ports by two server lines, however the hosts
 * are spelled: each address of one line has an IP address and the port in common with one of the
 * other line. False if a name is not resolved in time. Never rejects.
 */
export function haveSameQuorumAddresses(
  a: ServerLine,
  b: ServerLine,
  ports: {
    readonly network: Pick<Network, 'addressesOf'>;
    readonly clock: Pick<Clock, 'setTimer'>;
  },
): Promise<boolean> {
  const endpointsOf = ({ addresses }: ServerLine): Promise<string[][]> =>
    Promise.all(
      addresses.map(async ({ host, port }) =>
        (await ports.network.addressesOf(host)).map((address) => `${address} ${port}`),
      ),
    );
  return new Promise((resolve) => {
    const timer = ports.clock.setTimer(RESOLVE_LIMIT_MS, () => resolve(false));
    void Promise.all([endpointsOf(a), endpointsOf(b)])
      .then(
        ([ofA, ofB]) => isCovered(ofA, ofB) && isCovered(ofB, ofA),
        () => false,
      )
      .then((areSame) => {
        timer.cancel();
        resolve(areSame);
      });
  });
}

function isCovered(addresses: readonly string[][], by: readonly string[][]): boolean {
  const known = new Set(by.flat());
  return addresses.every((endpoints) => endpoints.some((endpoint) => known.has(endpoint)));
}
