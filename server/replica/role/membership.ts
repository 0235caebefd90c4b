import type { Int64 } from 'jute-ts';
import { ConfigError } from '../../../config/config-error.ts';
import type { ConfigFiles } from '../../../config/config-files.ts';
import type { EnsembleConfig } from '../../../config/config-type.ts';
import type { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import type { QuorumVerifier } from '../../../election/membership/quorum-verifier.ts';
import { QuorumView } from '../../../election/membership/quorum-view.ts';
import type { ServerId } from '../../../election/membership/server-id.ts';
import type { ServerLine } from '../../../election/membership/server-line.ts';
import type { ConfigVersions } from '../../../election/vote/config-versions.ts';
import { parseNotifiedConfig } from '../../../election/vote/notified-config.ts';
import type { Log } from '../../../lib/log.ts';
import { compareInt64, equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { CONFIG_PATH } from '../../../protocol/path.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { votersInDoubt } from './declared/voters-in-doubt.ts';

export type MembershipParts = {
  readonly serverId: ServerId;
  readonly ensemble: Pick<
    EnsembleConfig,
    | 'quorum'
    | 'proposed'
    | 'hasServerLinesInFile'
    | 'stored'
    | 'overridden'
    | 'declared'
    | 'replacedVoters'
  >;
  /** The recovered database, whose last transactions may not be committed. */
  readonly tree: Pick<DataTree, 'find' | 'data'>;
  /** zxid with which the recovered log ends; null if this server writes no log. */
  readonly lastLogged: Zxid | null;
  /** Whether the history is not from a leader: this server was standalone, or got copied files. */
  readonly isOwnHistory?: boolean;
  /** Whether the members can change while this server runs (`reconfigEnabled`, `declaredSize`). */
  readonly isChangeable: boolean;
  /** Null if this server has no configuration file. */
  readonly files: ConfigFiles | null;
  /** The versions under which other servers know the members. */
  readonly versions: () => ConfigVersions;
  readonly log: Pick<Log, 'warn'>;
  /** Called when the committed or the proposed configuration has changed. */
  readonly onChanged: () => void;
};

/**
 * Quorum configurations that a server knows: the committed one, and a later one if it is proposed.
 * They are stored with the data, and beside zoo.cfg. Without `reconfigEnabled`, the configuration
 * remains as it was at the start.
 */
export class Membership {
  /** Without the tree, whose memory must be freed when a leader replaces it. */
  readonly #parts: Omit<MembershipParts, 'tree'>;
  #committed: QuorumConfig;
  /** The last proposed configuration; `#committed` if no change is pending. */
  #proposed: QuorumConfig;
  /** Version of the proposed configuration while it is being stored; null if it is durable. */
  #unstored: Zxid | null = null;
  #stored: Promise<void> = Promise.resolve();
  /** The last configuration in the recovered log; null if there is none. */
  #logged: QuorumConfig | null = null;
  /** With `declaredSize`, a server stores no members before it has the data; see `assume`. */
  #knowledge: 'assumed' | 'confirmed' | 'known' = 'known';
  /** The voters of the ensemble that the data at the start is from, if they may be other ones. */
  readonly earlierVoters: readonly ServerId[] = [];

  constructor({ tree, ...parts }: MembershipParts) {
    this.#parts = parts;
    const { ensemble, isChangeable } = parts;
    this.#committed = ensemble.quorum;
    this.#proposed = ensemble.proposed ?? this.#committed;
    if (!ensemble.declared) {
      this.earlierVoters = parts.isOwnHistory ? [parts.serverId] : (ensemble.replacedVoters ?? []);
    }
    if (!isChangeable) return;
    const earlierVoters =
      ensemble.declared && votersInDoubt(ensemble.declared, ensemble.stored, configIn(tree));
    if (earlierVoters !== null) {
      this.#knowledge = 'assumed';
      this.earlierVoters = earlierVoters;
      return;
    }
    // A proposed change is stored before its transaction. A crash in between leaves a change that
    // this server has not acknowledged, and that the other members may not know.
    const isCommitted = this.#proposed === ensemble.stored?.committed;
    if (!isCommitted && parts.lastLogged !== null && isLater(this.#proposed, parts.lastLogged)) {
      this.#proposed = this.#committed;
      parts.files?.removeProposed();
      if (this.own === undefined) throw notAdded(parts.serverId);
    }
    this.#logged = configIn(tree);
    // Without a version, an operator has written the server lines, and they replace those in the
    // log, which can be from a backup of another ensemble.
    if (equalInt64(this.#committed.version, INT64_ZERO)) {
      if (!isCommitted) this.#reportReplaced();
      return;
    }
    if (ensemble.hasServerLinesInFile || ensemble.overridden !== null) this.#writeCommitted();
    else parts.files?.keepCommitted(this.#committed);
    this.#proposeLogged();
  }

  /** Logs that the server lines replace the result of a reconfig in the recovered log. */
  #reportReplaced(): void {
    const logged = this.#logged;
    if (logged === null || logged.version.lo === 0 || logged.equals(this.#committed)) return;
    this.#parts.log.warn(
      { servers: [...this.#committed.servers.keys()], serversInData: [...logged.servers.keys()] },
      'the server lines replace the members of the last reconfig in the data; if zoo.cfg is outdated, stop this server and write the present members into it, or a second ensemble can form',
    );
  }

  /**
   * Takes the last change in the recovered log for proposed, if it is later than the committed one.
   * Its transaction can be on disk although the file with the change is not, or was replaced.
   */
  #proposeLogged(): void {
    const logged = this.#logged;
    if (logged === null || compareInt64(logged.version, this.#proposed.version) <= 0) return;
    this.#proposed = logged;
    void this.#files?.writeProposed(logged);
  }

  get #files(): ConfigFiles | null {
    return this.#knowledge === 'assumed' ? null : this.#parts.files;
  }

  /** False from `assume` until `confirm` is durable. */
  get isKnown(): boolean {
    return this.#knowledge === 'known';
  }

  /** Whether the file with the members was there at the start, and did not count. */
  get hasForgotten(): boolean {
    return !this.isKnown && this.#parts.ensemble.stored !== null;
  }

  /** Whether no write of the members is pending. */
  get isStored(): boolean {
    return this.#knowledge !== 'confirmed' && this.#parts.files?.isSettled !== false;
  }

  /** Takes the members that other servers report. Nothing is stored until `confirm`. */
  assume({ committed, proposed }: Pick<Membership, 'committed' | 'proposed'>): void {
    this.#knowledge = 'assumed';
    this.#logged = null;
    this.#committed = committed;
    this.#proposed = compareInt64(proposed.version, committed.version) > 0 ? proposed : committed;
    this.#parts.onChanged();
  }

  /** Stores assumed members, because this server has everything that it has ever acknowledged. */
  confirm(): void {
    if (this.#knowledge !== 'assumed') return;
    this.#knowledge = 'confirmed';
    const proposed = this.isChanging ? this.#proposed : null;
    void this.#files?.writeBoth(this.#committed, proposed).then(() => {
      this.#knowledge = 'known';
    });
  }

  get isChangeable(): boolean {
    return this.#parts.isChangeable;
  }

  get committed(): QuorumConfig {
    return this.#committed;
  }

  /** The last proposed configuration; the committed one if no change is pending. */
  get proposed(): QuorumConfig {
    return this.#proposed;
  }

  get isChanging(): boolean {
    return this.#proposed !== this.#committed;
  }

  /** Quorum rule for decisions; while a change is pending, that of both configurations. */
  get verifier(): QuorumVerifier {
    return new QuorumView(this.#committed, this.#proposed).verifier;
  }

  /**
   * Server line of this server. If it is not a member, that of the change that adds it; undefined
   * if there is none. With `declaredSize`, always that of zoo.cfg.
   */
  get own(): ServerLine | undefined {
    const { serverId, ensemble } = this.#parts;
    if (ensemble.declared) return ensemble.declared.lines.servers.get(serverId);
    return this.#committed.servers.get(serverId) ?? this.#proposed.servers.get(serverId);
  }

  /** The committed configuration with the version under which the other members know it. */
  get current(): QuorumConfig {
    return this.isChangeable ? this.#committed : this.#parts.versions().latest;
  }

  /** Returns the version that a leader must know to accept this server. */
  versionFor(leader: ServerId | undefined): Int64 {
    const { version } = this.#committed;
    if (leader === undefined) return version;
    const versions = this.#parts.versions();
    if (!this.isChangeable) return versions.versionOf(leader) ?? version;
    // The stored members outlast a rollback to Apache's server, whose static lines have no version.
    return versions.isUnversioned(leader, this.#committed) ? INT64_ZERO : version;
  }

  /**
   * Returns whether a leader can remain in `config`: it votes there, and learners reach it at the
   * same addresses as now.
   */
  canLeadIn(config: QuorumConfig, leader: ServerId): boolean {
    const before = this.#committed.servers.get(leader);
    const after = config.servers.get(leader);
    return after?.role === 'participant' && quorumPlaces(before) === quorumPlaces(after);
  }

  /**
   * Records the last configuration that a leader has proposed. It replaces one that another leader
   * has proposed and not committed.
   */
  propose(config: QuorumConfig): void {
    const { onChanged } = this.#parts;
    const files = this.#files;
    if (!this.isChangeable || equalInt64(config.version, this.#proposed.version)) return;
    this.#unstored = null;
    if (compareInt64(config.version, this.#committed.version) > 0) {
      this.#proposed = config;
      if (files !== null) {
        this.#unstored = config.version;
        this.#stored = files.writeProposed(config).then(() => {
          if (this.#unstored === config.version) this.#unstored = null;
        });
      }
    } else {
      this.#proposed = this.#committed;
      files?.removeProposed();
    }
    onChanged();
  }

  /**
   * Puts a committed configuration into force, unless a later one is. Returns whether this changes
   * more than the version.
   */
  commit(config: QuorumConfig): boolean {
    const before = this.#committed;
    if (!this.isChangeable || compareInt64(config.version, before.version) <= 0) return false;
    this.#committed = config;
    if (compareInt64(this.#proposed.version, config.version) <= 0) this.#proposed = config;
    this.#store(before);
    // This server may have been removed by a change that the sender does not know.
    if (equalInt64(before.version, INT64_ZERO)) this.#proposeLogged();
    this.#parts.onChanged();
    return !before.equals(config);
  }

  #store(before: QuorumConfig): void {
    // deviates: a server that joins keeps the file with which it was started until it is a member.
    // Apache's server stores the members without itself, and cannot start again.
    const isMember = this.#committed.servers.has(this.#parts.serverId);
    const isJoining = !isMember && equalInt64(before.version, INT64_ZERO);
    if (isJoining && !this.#parts.ensemble.declared) return;
    this.#writeCommitted();
    if (!this.isChanging) this.#files?.removeProposed();
  }

  #writeCommitted(): void {
    this.#files?.writeCommitted(this.#committed, { own: this.own });
  }

  /**
   * Forgets a proposed change if the history of this server ends with `zxid`, before the change.
   */
  onTruncated(zxid: Zxid): void {
    if (this.#logged !== null && compareInt64(this.#logged.version, zxid) > 0) this.#logged = null;
    if (isLater(this.#proposed, zxid)) this.propose(this.#committed);
  }

  /**
   * Calls `run` when this server cannot forget the configurations that were proposed up to `zxid`,
   * even if it crashes. Only then may it acknowledge `zxid`.
   */
  whenStored(zxid: Zxid, run: () => void): void {
    if (this.#unstored === null || compareInt64(zxid, this.#unstored) < 0) run();
    else void this.#stored.then(run);
  }
}

/** Returns the error of a removed server that has crashed while a change was adding it again. */
function notAdded(serverId: ServerId): ConfigError {
  const text = `reconfig has removed server ${serverId}, and it has not logged the change that adds it again; start it with an empty dataDir and the lines of the members and server.${serverId}, and repeat the change if okapi member list lacks it`;
  return new ConfigError([
    { code: 'CONFLICT', key: 'myid', source: 'myid', line: null, text, message: text },
  ]);
}

/** Whether the transaction of a change is after `zxid`. */
function isLater({ version }: QuorumConfig, zxid: Zxid): boolean {
  // The first leader of an ensemble proposes a version without a transaction.
  return version.lo !== 0 && compareInt64(version, zxid) > 0;
}

/**
 * Returns the configuration in the last transaction that has changed it; null if it is unreadable.
 */
export function configIn(tree: Pick<DataTree, 'find' | 'data'>): QuorumConfig | null {
  const node = tree.find(CONFIG_PATH);
  const text = node < 0 ? null : tree.data(node);
  return text === null ? null : parseNotifiedConfig(text.toString());
}

function quorumPlaces(line: ServerLine | undefined): string {
  const places = line?.addresses.map(({ host, port }) => `${host}:${port}`) ?? [];
  return places.sort().join();
}
