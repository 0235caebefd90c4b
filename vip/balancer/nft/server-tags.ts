/** Tags from here on have other meanings to nft, such as `root`. */
const TAG_LIMIT = 0xffff_0000;

/** Number of tags that an earlier process may have used and retired after its highest present one. */
const RETIRED_GAP = 0x10_0000;

/**
 * Gives each real server of each virtual server the number under which the sets of a table have its
 * connections and clients. A server that leaves and returns gets a new one, so that its former
 * clients stay where they have gone. Their old elements expire.
 */
export class ServerTags {
  readonly #tags = new Map<string, number>();
  #last = 0;

  tagOf(server: string): number {
    if (!this.#tags.has(server)) {
      this.#last = (this.#last % (TAG_LIMIT - 1)) + 1;
      this.#tags.set(server, this.#last);
    }
    return this.#tags.get(server)!;
  }

  /** Retires the tags of the servers that have none of these chains. */
  keepOnly(chains: ReadonlyMap<string, unknown>): void {
    for (const [server, tag] of this.#tags) {
      if (!chains.has(`${server}-tag-${tag}`)) this.#tags.delete(server);
    }
  }

  /** Continues with the tags in the chains that a killed agent has left, and so with its clients. */
  adopt(chains: Iterable<string>): void {
    for (const chain of chains) {
      const [, server, tag] = /^(.*)-tag-(\d+)$/.exec(chain) ?? [];
      if (server === undefined) continue;
      this.#tags.set(server, Number(tag));
      this.#last = Math.max(this.#last, Number(tag) + RETIRED_GAP);
    }
  }
}
