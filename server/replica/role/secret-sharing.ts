/**
 * The packet SECRETS, by which members share the admin token and the session keys. Its data is
 * JSON. A leader or observer master sends `Secrets` before NEWLEADER and after each change, to
 * configured members only. The learner answers with a `Report` when they are on its disk, and thus
 * before it acknowledges NEWLEADER. docs/internals/invariants.md has the argument.
 */

import { toServerId } from '../../../election/membership/server-id.ts';
import type { Learner } from '../../../election/zab/learner.ts';
import type { LearnerHandler, MasterSide } from '../../../election/zab/learner-handler.ts';
import {
  BOOLEAN,
  INTEGER,
  listOf,
  nullable,
  objectOf,
  parseShaped,
  type Shape,
} from '../../../lib/json-shape.ts';
import { QuorumPacketError } from '../../../protocol/quorum-packet-reader.ts';
import { areKeys } from '../../../storage/metadata/session-keys.ts';
import { isGeneratedToken, isSharedToken } from '../../clients/secrets/admin-token.ts';
import type { SecretStore, Secrets } from '../../clients/secrets/secret-store.ts';
import type { Membership } from './membership.ts';

/** What a server has on its disk. Apache's servers and those of 0.5.0 have no keys. */
export type Holder = {
  readonly sid: number;
  readonly hasKeys: boolean;
  readonly token: string | null;
};

/** The secrets of a learner, which can go beyond those of its leader, and who has stored them. */
type Report = Secrets & { readonly holders: readonly Holder[] };

export type SharingParts = {
  readonly serverId: number;
  readonly secrets: SecretStore;
  readonly host: { readonly membership: Pick<Membership, 'committed' | 'proposed'> };
};

const FIELDS = { token: nullable(isGeneratedToken), keys: areKeys, isInUse: BOOLEAN };
const SECRETS: Shape<Secrets> = objectOf<Secrets>(FIELDS);
const REPORT: Shape<Report> = objectOf<Report>({
  ...FIELDS,
  holders: listOf(objectOf<Holder>({ sid: INTEGER, hasKeys: BOOLEAN, token: FIELDS.token })),
});

/** The side of a leader or an observer master. */
export class SecretSender {
  readonly #parts: SharingParts;
  /** The learners that have been sent their history, with the last exchange of each. */
  readonly #learners = new Map<
    LearnerHandler,
    { sent: Secrets | null; holders: readonly Holder[] }
  >();

  constructor(parts: SharingParts) {
    this.#parts = parts;
  }

  /** The servers that receive transactions from this one, directly or not. */
  get holders(): readonly Holder[] {
    return [...this.#learners].flatMap(([{ state }, { holders }]) =>
      state === 'closed' ? [] : holders,
    );
  }

  /** @param onChanged called when `holders` or the secrets may have changed */
  register(side: MasterSide, onChanged: () => void): void {
    side.on('history sent', (learner) => this.#add(learner));
    side.on('SECRETS', (learner, data) => this.#onReport(learner, data));
    for (const name of ['history sent', 'SECRETS'] as const) side.on(name, onChanged);
  }

  #add(learner: LearnerHandler): void {
    const { sid, capabilities } = learner;
    const holders = capabilities.knowsSecrets ? [] : [{ sid: sid!, hasKeys: false, token: null }];
    this.#learners.set(learner, { sent: null, holders });
    this.update();
  }

  /** Sends the secrets to the members that lack their present state. */
  update(): void {
    const { value } = this.#parts.secrets;
    for (const [learner, exchange] of this.#learners) {
      if (learner.state === 'closed') this.#learners.delete(learner);
      else if (exchange.sent !== value && this.#isEntitled(learner)) {
        exchange.sent = value;
        learner.tell('SECRETS', toJson(value));
      }
    }
  }

  #onReport(learner: LearnerHandler, data: Buffer | null): void {
    const exchange = this.#learners.get(learner);
    if (exchange?.sent == null || !this.#isEntitled(learner)) return;
    const report = fromJson(data, REPORT);
    exchange.holders = report.holders;
    this.#parts.secrets.merge(report);
    this.update();
  }

  /** Any server may connect to a quorum port and follow, with an id that it has made up. */
  #isEntitled({ sid, capabilities }: LearnerHandler): boolean {
    const { committed, proposed } = this.#parts.host.membership;
    const id = toServerId(sid!);
    return capabilities.knowsSecrets && (committed.servers.has(id) || proposed.servers.has(id));
  }
}

/** The side of a learner. An observer master has a `sender` too. */
export class SecretReceiver {
  readonly sender: SecretSender;
  readonly #parts: SharingParts;
  readonly #learner: Learner;
  #isAsked = false;

  constructor(parts: SharingParts, learner: Learner) {
    this.#parts = parts;
    this.#learner = learner;
    this.sender = new SecretSender(parts);
    parts.secrets.onStored = () => this.report();
    learner.side.on('SECRETS', (data) => this.#onSecrets(data));
  }

  #onSecrets(data: Buffer | null): void {
    this.#isAsked = true;
    this.#parts.secrets.follow(fromJson(data, SECRETS));
    this.sender.update();
    this.report();
  }

  /** A leader that has sent no secrets by UPTODATE may have none, or does not count this server. */
  onUpToDate(): void {
    if (!this.#isAsked) this.#parts.secrets.follow({ token: null, keys: [], isInUse: false });
  }

  /** Tells the leader what this server and its observers have, when that is on disk. */
  report(): void {
    const { secrets, serverId: sid } = this.#parts;
    if (!this.#isAsked) return;
    secrets.whenStored(() => {
      const own = { sid, hasKeys: true, token: secrets.storedToken };
      const holders = [own, ...this.sender.holders];
      this.#learner.tell('SECRETS', toJson({ ...secrets.value, holders }));
    });
  }
}

/** A token that no leader has generated stays on its server. */
function toJson(value: Secrets | Report): Buffer {
  const json = JSON.stringify(value, (key, it) =>
    key === 'token' && !isSharedToken(it) ? null : it,
  );
  return Buffer.from(json);
}

function fromJson<T>(data: Buffer | null, shape: Shape<T>): T {
  const value = parseShaped(data?.toString() ?? '', shape);
  if (value === null) throw new QuorumPacketError('the data of SECRETS is invalid');
  return value;
}
