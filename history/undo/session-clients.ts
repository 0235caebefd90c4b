import type { ApiAuthor, Hex } from '../../subtree/api/api-types.ts';
import type { ApiBySession, ApiMissing, ApiSessionShare } from '../../subtree/api/undo-types.ts';
import { AuthorFinder } from '../reader/author-finder.ts';
import { type History, unlessRefused } from '../reader/history.ts';

/** Owners of ephemeral znodes whose clients are looked up, with one query each. */
const NAMED_OWNERS = 20;

/** Adds the client of each session to the report of an undo, if the user may see authors. */
export class SessionClients {
  readonly #history: History;
  readonly #finder: AuthorFinder;
  readonly #known = new Map<Hex | null, ApiAuthor>();

  constructor(history: History) {
    this.#history = history;
    this.#finder = new AuthorFinder(history);
  }

  get note(): string | null {
    return this.#finder.note;
  }

  async ofDeleters(part: ApiBySession): Promise<ApiBySession> {
    await this.#learn(part.sessions.map(({ session, last }) => ({ session, lastZxid: last.zxid })));
    return this.#fill(part);
  }

  async ofAll(missing: ApiMissing): Promise<ApiMissing> {
    for (const name of ['lost', 'excepted', 'other', 'emptied', 'ephemeral'] as const)
      await this.ofDeleters(missing[name]);
    const unknown = missing.ephemeral.sessions.filter(({ session }) => !this.#known.has(session));
    for (const it of this.#finder.isDenied ? [] : unknown.slice(0, NAMED_OWNERS))
      await unlessRefused(this.#learnOwner(it));
    return this.withKnown(missing);
  }

  withKnown(missing: ApiMissing): ApiMissing {
    const { lost, ephemeral, excepted, other, emptied } = missing;
    return {
      ...{ ...missing, lost: this.#fill(lost), ephemeral: this.#fill(ephemeral) },
      ...{ excepted: this.#fill(excepted), other: this.#fill(other), emptied: this.#fill(emptied) },
    };
  }

  /** Authors are recorded by transaction, and an owner may not have written for a long time. */
  async #learnOwner({ session, example: path }: ApiSessionShare): Promise<void> {
    for await (const it of this.#history.api.changes({ path, session: session! })) {
      if (it.kind === 'change') return this.#learn([{ session, lastZxid: it.zxid }]);
    }
  }

  async #learn(txns: readonly { session: Hex | null; lastZxid: Hex }[]): Promise<void> {
    const open = txns.flatMap(({ session, lastZxid }) =>
      session === null || this.#known.has(session) ? [] : [{ session, lastZxid }],
    );
    for (const [{ session }, author] of await this.#finder.find(open))
      this.#known.set(session, author);
  }

  #fill(part: ApiBySession): ApiBySession {
    const sessions = part.sessions.map((it) => ({
      ...it,
      author: this.#known.get(it.session) ?? null,
    }));
    return { ...part, sessions };
  }
}
