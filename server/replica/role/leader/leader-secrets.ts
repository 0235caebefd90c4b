import type { MasterSide } from '../../../../election/zab/learner-handler.ts';
import type { Log } from '../../../../lib/log.ts';
import { settledInTime } from '../../../../lib/settled-in-time.ts';
import type { Clock } from '../../../ports.ts';
import { type Holder, SecretSender, type SharingParts } from '../secret-sharing.ts';

export type LeaderSecretsParts = SharingParts & { readonly clock: Clock; readonly log: Log };

/** Time that a rotation waits for the disks of the connected members. */
const ROTATION_LIMIT_MS = 5000;

/** Decides for a leader which passwords new sessions get, and rotates the admin token. */
export class LeaderSecrets {
  readonly #parts: LeaderSecretsParts;
  readonly #sender: SecretSender;
  /** What each member had when it was connected last. */
  readonly #seen = new Map<number, Holder>();
  /** Whether a member that this leader has not seen counts as one that can check the passwords. */
  #trustsAbsent: boolean;
  #isEstablished = false;
  /** The members that the log has last named as needing Apache's passwords. */
  #reported = '';
  /** Each is called when a member may have stored a token. */
  readonly #rotations = new Set<() => void>();

  /** @param start.isNew whether no server has ever served this ensemble, so that none migrates */
  constructor(parts: LeaderSecretsParts, side: MasterSide, start: { readonly isNew: boolean }) {
    this.#parts = parts;
    this.#sender = new SecretSender(parts);
    this.#trustsAbsent = start.isNew || parts.secrets.value.isInUse;
    parts.secrets.onStored = () => this.update();
    this.#sender.register(side, () => this.update());
  }

  /** Called when a quorum has acknowledged NEWLEADER, before any server serves clients. */
  onEstablished(): void {
    this.#isEstablished = true;
    this.update();
  }

  /** Called when the members or their connections may have changed. */
  update(): void {
    const { holders } = this.#sender;
    const members = this.#others;
    // The id of a removed member can be given to another server.
    for (const sid of this.#seen.keys()) if (!members.includes(sid)) this.#seen.delete(sid);
    for (const holder of holders) this.#seen.set(holder.sid, holder);
    if (this.#isEstablished) this.#decide(members);
    this.#sender.update();
    for (const check of this.#rotations) check();
  }

  /** Replaces the token, and returns the members that may still accept the old one. */
  async rotateToken(epoch: number): Promise<readonly number[]> {
    const { secrets, serverId, clock } = this.#parts;
    const token = secrets.rotateToken(epoch);
    const lacks = (it: Holder | undefined): boolean => it?.hasKeys !== false && it?.token !== token;
    let check = (): void => {};
    const stored = new Promise<void>((resolve) => {
      check = () => {
        if (secrets.storedToken === token && !this.#sender.holders.some(lacks)) resolve();
      };
    });
    this.#rotations.add(check);
    this.update();
    await settledInTime(stored, ROTATION_LIMIT_MS, clock);
    this.#rotations.delete(check);
    const others = this.#others.filter((sid) => lacks(this.#seen.get(sid)));
    return secrets.storedToken === token ? others : [serverId, ...others];
  }

  get #others(): readonly number[] {
    const { serverId, host } = this.#parts;
    const { committed, proposed } = host.membership;
    const all = new Set<number>([...committed.servers.keys(), ...proposed.servers.keys()]);
    return [...all].filter((sid) => sid !== serverId);
  }

  /**
   * A server without the keys would tell the client of a secret password that its session has
   * expired. That includes servers that follow without being members.
   */
  #decide(members: readonly number[]): void {
    const { secrets, log } = this.#parts;
    const withoutKeys = [...this.#seen.values()].flatMap((it) => (it.hasKeys ? [] : it.sid));
    const notSeen = this.#trustsAbsent ? [] : members.filter((sid) => !this.#seen.has(sid));
    const servers = [...withoutKeys, ...notSeen].sort((a, b) => a - b);
    secrets.setInUse(servers.length === 0);
    this.#trustsAbsent ||= servers.length === 0;
    if (servers.join() === this.#reported) return;
    this.#reported = servers.join();
    if (servers.length === 0) log.info({}, 'all members can check secret session passwords');
    else log.info({ servers }, APACHE_PASSWORDS);
  }
}

const APACHE_PASSWORDS =
  "new sessions get Apache's public passwords: these servers run Apache ZooKeeper or an earlier release, or have not connected yet; run this release on each of them, or remove it from the ensemble";
