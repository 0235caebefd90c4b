import { type Int64, JuteReader } from 'jute-ts';
import { QuorumConfig, QuorumConfigError } from '../../../../election/membership/quorum-config.ts';
import { type ServerId, serverIdFromInt64 } from '../../../../election/membership/server-id.ts';
import { compareInt64, int64ToHex } from '../../../../protocol/int64.ts';
import { OpCode } from '../../../../protocol/op-code.ts';
import type { Zxid } from '../../../../protocol/zxid.ts';
import { decodeTxn, typeOfTxn } from '../../../../storage/txn/txn-codec.ts';
import { ENSEMBLE_CHANGED, type RoleParts } from '../role.ts';

/**
 * Members of the ensemble as a learner receives them from its leader: the configuration in
 * NEWLEADER, and changes in transactions. The methods return the reason if the role must end,
 * because this server or its leader has another role in the new ensemble; else null.
 */
export class LearnedMembers {
  readonly #parts: Pick<RoleParts, 'host' | 'log'>;
  readonly #kind: 'follower' | 'observer';
  readonly #reader: JuteReader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  /** Configuration in NEWLEADER; null if there was none. */
  #ofLeader: QuorumConfig | null = null;

  constructor(parts: Pick<RoleParts, 'host' | 'log'>, kind: 'follower' | 'observer') {
    this.#parts = parts;
    this.#kind = kind;
  }

  /** Called with each transaction that the leader proposes. */
  onProposal(txn: Buffer): void {
    const { membership } = this.#parts.host;
    if (!membership.isChangeable || typeOfTxn(txn) !== OpCode.reconfig) return;
    const { txn: decoded } = decodeTxn(this.#reader.reset(txn));
    if (decoded.type !== OpCode.reconfig) return;
    const config = this.#parse(decoded.body.data);
    if (config !== null) membership.propose(config);
  }

  /** Called when the leader sends its last seen configuration with NEWLEADER. */
  onNewLeader(text: Uint8Array | null): void {
    const { membership } = this.#parts.host;
    if (!membership.isChangeable || text === null || text.length <= 1) return;
    this.#ofLeader = this.#parse(text);
    if (this.#ofLeader !== null) membership.propose(this.#ofLeader);
  }

  /**
   * Called when this server has everything that is committed, up to `zxid`. The configuration of
   * the leader is then committed, too. Apache's leader also sends one that it has only proposed;
   * its version is the zxid of that transaction. A version of a later epoch is from a history that
   * an operator has removed.
   */
  onUpToDate(zxid: Zxid): string | null {
    const config = this.#ofLeader;
    if (config === null) return null;
    const isPending = config.version.hi === zxid.hi && compareInt64(config.version, zxid) > 0;
    return isPending ? null : this.#commit(config, null);
  }

  /** Called when the last proposed change is committed. */
  onActivated(designatedLeader: Int64): string | null {
    const { host, log } = this.#parts;
    if (!host.membership.isChangeable) {
      log.warn(
        {},
        'the leader has changed the ensemble (reconfig); this server continues with its configuration file, because reconfigEnabled is false',
      );
      return null;
    }
    return this.#commit(host.membership.proposed, serverIdFromInt64(designatedLeader) ?? null);
  }

  #commit(config: QuorumConfig, designatedLeader: ServerId | null): string | null {
    const { host, log } = this.#parts;
    const { membership, leaderId } = host;
    const keepsLeader =
      designatedLeader === null
        ? leaderId !== null && membership.canLeadIn(config, leaderId)
        : designatedLeader === leaderId;
    if (!membership.commit(config)) return null;
    log.info({ version: int64ToHex(config.version), designatedLeader }, ENSEMBLE_CHANGED);
    const hasOtherRole =
      host.learnerType !== (this.#kind === 'observer' ? 'observer' : 'participant');
    if (keepsLeader && !hasOtherRole) return null;
    const next = keepsLeader ? leaderId : designatedLeader;
    if (next !== null) host.designated(next);
    return keepsLeader
      ? 'this server has another role in the changed ensemble'
      : 'another server leads the changed ensemble';
  }

  #parse(text: Uint8Array | null): QuorumConfig | null {
    try {
      return QuorumConfig.parse(Buffer.from(text ?? []).toString());
    } catch (error) {
      if (!(error instanceof QuorumConfigError)) throw error;
      this.#parts.log.error(
        { reason: error.message },
        'cannot read the members of the ensemble that the leader has sent; this server continues with those that it knows',
      );
      return null;
    }
  }
}
