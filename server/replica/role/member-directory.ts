import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../../../config/config-type.ts';
import {
  compareSettings,
  REVOCATION_KEYS,
  type SettingDifference,
  type SettingValues,
  sharedSettingsOf,
} from '../../../config/shared-settings.ts';
import type { Learner } from '../../../election/zab/learner.ts';
import type { LearnerHandler, MasterSide } from '../../../election/zab/learner-handler.ts';
import {
  type LearnerReport,
  LISTENING_PORT,
  type ListeningPort,
  MEMBER_ADDRESS,
  type MemberAddress,
  SETTING_DIFFERENCE,
} from '../../../health/member-report.ts';
import {
  listOf,
  nullable,
  objectOf,
  parseShaped,
  recordOf,
  TEXT,
} from '../../../lib/json-shape.ts';
import type { Log } from '../../../lib/log.ts';

export type MemberDirectoryParts = {
  readonly serverId: number;
  readonly config: Config;
  /** Returns where this server accepts clients now. */
  readonly ownPorts: () => Omit<MemberAddress, 'id'>;
  /** Returns what the revocation lists in use revoke, by their keys; absent without files. */
  readonly revocations?: () => SettingValues;
  readonly newNonce: () => string;
  readonly log: Pick<Log, 'warn'>;
};

/** Data of a PROFILE packet from a leader. */
type LeaderNote = {
  /** Any text asks for the profile of the learner. */
  readonly challenge: string | null;
  readonly addresses: readonly MemberAddress[];
  /** Settings of the receiver that differ from those of the leader. */
  readonly differences: readonly SettingDifference[];
};

/** Data of a PROFILE packet from a learner. */
type Profile = Omit<MemberAddress, 'id'> & {
  readonly instance: string;
  readonly settings: SettingValues;
};

/** What a leader keeps of a learner's profile. */
type Examined = Pick<LearnerReport, 'instance' | 'differences'>;

const LEADER_NOTE = objectOf<LeaderNote>({
  challenge: nullable(TEXT),
  addresses: listOf(MEMBER_ADDRESS),
  differences: listOf(SETTING_DIFFERENCE),
});

const PROFILE = objectOf<Profile>({
  instance: TEXT,
  plain: nullable(LISTENING_PORT),
  secure: nullable(LISTENING_PORT),
  settings: recordOf(TEXT),
});

/** Largest number of addresses that are kept: one for each learner that a leader accepts. */
const MAX_ADDRESSES = 1000;
/** A profile has about 2 KB. A longer one than this is ignored. */
const MAX_PROFILE_BYTES = 16 * 1024;
const NOT_EXAMINED: Examined = { instance: null, differences: [] };

/**
 * What the members of an ensemble tell each other about themselves: their ports for clients, and
 * the settings that must be equal. A leader asks each learner for its profile, compares the
 * settings, and passes the ports on. This only informs operators: an invalid packet is ignored, and
 * no difference keeps a server from following.
 */
export class MemberDirectory {
  readonly #parts: MemberDirectoryParts;
  /** Addresses of the other members by id, least recently told first. They outlast a role. */
  readonly #addresses = new Map<number, MemberAddress>();
  readonly #examined = new WeakMap<LearnerHandler, Examined>();
  readonly #profiles = new WeakMap<LearnerHandler, Profile>();
  /** The connections of this server whose leaders have asked for its profile. */
  readonly #asked = new WeakSet<Learner>();
  #instance: string | null = null;

  constructor(parts: MemberDirectoryParts) {
    this.#parts = parts;
  }

  /** Random name of this process. */
  get instance(): string {
    // A hash, because nonces of the same source authenticate clients.
    this.#instance ??= createHash('sha256')
      .update(this.#parts.newNonce())
      .digest('hex')
      .slice(0, 16);
    return this.#instance;
  }

  /** Where this server and the others accept clients, as far as it is known. */
  get addresses(): readonly MemberAddress[] {
    const { serverId, ownPorts } = this.#parts;
    return [{ id: serverId, ...ownPorts() }, ...this.#addresses.values()];
  }

  /** The shared settings of this server, with its current revocation lists. */
  get settings(): SettingValues {
    return { ...sharedSettingsOf(this.#parts.config), ...this.#parts.revocations?.() };
  }

  /** Returns what the profile of a learner of this leader has shown. */
  examined(learner: LearnerHandler): Examined {
    return this.#examined.get(learner) ?? NOT_EXAMINED;
  }

  /** Exchanges profiles with the learners of this server, while it is this leader. */
  lead({ side, learners }: { side: MasterSide; learners: ReadonlySet<LearnerHandler> }): void {
    side.on('active', (learner) => this.#ask(learner));
    side.on('PROFILE', (learner, data) => this.onProfile(learner, data, learners));
  }

  /** Exchanges profiles with the leader of this server, while it is this learner. */
  follow(learner: Learner): void {
    learner.side.on('PROFILE', (data) => {
      const reply = this.onLeaderNote(data);
      if (reply === null) return;
      this.#asked.add(learner);
      learner.tell('PROFILE', reply);
    });
  }

  /** Sends the profile of this server again after a change, if its leader has asked for it. */
  report(learner: Learner): void {
    if (this.#asked.has(learner)) learner.tell('PROFILE', this.profile());
  }

  /** Asks a learner that begins to serve for its profile. */
  #ask(learner: LearnerHandler): void {
    if (learner.capabilities.knowsProfiles) {
      const { instance: challenge, addresses } = this;
      send(learner, { challenge, addresses, differences: [] });
    } else if (learner.sid !== null) {
      // Another program has this id now, and may have another port.
      this.#addresses.delete(learner.sid);
    }
  }

  /** Handles the profile of a learner. @param learners all learners of this leader */
  onProfile(
    learner: LearnerHandler,
    data: Buffer | null,
    learners: Iterable<LearnerHandler>,
  ): void {
    const { sid: id } = learner;
    if (id === null || data === null || data.length > MAX_PROFILE_BYTES) return;
    const profile = parseShaped(data.toString(), PROFILE);
    if (profile === null) return;
    this.#profiles.set(learner, profile);
    this.compare(learner);
    const address = {
      id,
      plain: knownFieldsOf(profile.plain),
      secure: knownFieldsOf(profile.secure),
    };
    if (isDeepStrictEqual(this.#addresses.get(id), address)) return;
    this.#remember(address);
    for (const other of learners) {
      if (other === learner || other.state !== 'active' || !other.capabilities.knowsProfiles)
        continue;
      send(other, { challenge: null, addresses: [address], differences: [] });
    }
  }

  /** Compares the last profile of a learner with this leader, and reports new differences. */
  compare(learner: LearnerHandler): void {
    const profile = this.#profiles.get(learner);
    if (profile === undefined || learner.sid === null) return;
    const known = this.examined(learner).differences;
    const differences = compareSettings(profile.settings, this.settings);
    this.#examined.set(learner, { instance: profile.instance, differences });
    const added = differences.filter((it) => !known.some((old) => isDeepStrictEqual(old, it)));
    if (added.length === 0) return;
    this.#warn(learner.sid, added);
    send(learner, { challenge: null, addresses: [], differences: added });
  }

  /** Handles a PROFILE packet of the leader. Returns the data of the reply; null if none is due. */
  onLeaderNote(data: Buffer | null): Buffer | null {
    const note = parseShaped(data?.toString() ?? '', LEADER_NOTE);
    if (note === null) return null;
    const { serverId } = this.#parts;
    for (const address of note.addresses) this.#remember(address);
    if (note.differences.length > 0) this.#warn(serverId, note.differences);
    return note.challenge === null ? null : this.profile();
  }

  /** Returns the data of a PROFILE packet for the leader. */
  profile(): Buffer {
    const { instance, settings } = this;
    const profile: Profile = { instance, ...this.#parts.ownPorts(), settings };
    return Buffer.from(JSON.stringify(profile));
  }

  #remember({ id, plain, secure }: MemberAddress): void {
    if (id === this.#parts.serverId) return;
    this.#addresses.delete(id);
    this.#addresses.set(id, { id, plain: knownFieldsOf(plain), secure: knownFieldsOf(secure) });
    const [oldest] = this.#addresses.keys();
    if (this.#addresses.size > MAX_ADDRESSES) this.#addresses.delete(oldest!);
  }

  #warn(server: number, differences: readonly SettingDifference[]): void {
    for (const { key, value, expected } of differences) {
      this.#parts.log.warn(
        { server, key, value, valueOfLeader: expected },
        Object.values<string>(REVOCATION_KEYS).includes(key)
          ? 'the revocation lists differ from those of the leader; unless that is in progress, copy the newest file to all members'
          : 'a setting that must be equal on all members differs from that of the leader; unless a rolling change is in progress, correct it, and reload or restart that server',
      );
    }
  }
}

/** Returns a port without further fields, which can be nested too deeply for `JSON.stringify`. */
function knownFieldsOf(port: ListeningPort | null): ListeningPort | null {
  return port === null ? null : { host: port.host, port: port.port };
}

function send(learner: LearnerHandler, note: LeaderNote): void {
  // Without `offers`, a learner of 0.5.0 leaves its secrets out of the comparison.
  learner.tell('PROFILE', Buffer.from(JSON.stringify({ ...note, offers: {} })));
}
