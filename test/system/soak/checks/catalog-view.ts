import { ErrorCode, errorCodeName } from '../../../../protocol/error-code.ts';
import { WINDOW_CHILD_COUNT, type Znode } from '../catalog.ts';
import { checkStat, checkSuccessor, type Stat, wrongStat } from './stat.ts';
import { checkValue, valueBytesAt } from './value.ts';
import { Violation } from './violation.ts';

/**
 * What one client has seen of the catalog. Each method takes a reply, in the order of their
 * arrival, and throws a {@link Violation} if it is wrong. `zxid` is that of the reply, or later.
 */
export class CatalogView {
  readonly #lastStats = new Map<Znode, Stat>();
  readonly #lastListings = new Map<Znode, { readonly bytes: Buffer; readonly cversion: number }>();

  onError(znode: Znode, code: number): void {
    const { kind, path } = znode;
    if (code === ErrorCode.NONODE && (kind === 'missing' || kind === 'transient')) return;
    if (code === ErrorCode.NOAUTH && kind === 'denied') return;
    throw new Violation('ErrorCode', `${path}, which is ${kind}, gives ${errorCodeName(code)}`);
  }

  onStat(znode: Znode, stat: Stat, zxid: number): void {
    const { kind, path } = znode;
    checkReadable(znode);
    checkStat(path, stat, zxid);
    if (stat.isEphemeral) throw wrongStat(path, stat, 'has an owner');
    if (stat.dataLength !== valueBytesAt(znode, stat.version)) {
      throw wrongStat(path, stat, 'has the dataLength of another version');
    }
    const { length } = znode.children;
    if (kind !== 'window' && (stat.numChildren !== length || stat.cversion !== length)) {
      throw wrongStat(path, stat, `must have ${length} children`);
    }
    if (kind === 'transient') {
      if (stat.version !== 0) throw wrongStat(path, stat, 'has a version that nobody wrote');
      return;
    }
    const earlier = this.#lastStats.get(znode);
    if (earlier !== undefined) checkSuccessor(path, earlier, stat);
    this.#lastStats.set(znode, stat);
  }

  onData(znode: Znode, data: Buffer | null, stat: Stat, zxid: number): void {
    this.onStat(znode, stat, zxid);
    checkValue(znode, stat.version, data);
  }

  /**
   * Takes a listing that is not decoded. If its bytes are those of the last one, which was right,
   * only its Stat needs a check.
   */
  onEncodedListing(
    znode: Znode,
    listing: { readonly bytes: Buffer; readonly decode: () => readonly string[] },
    stat: Stat | null,
    zxid: number,
  ): void {
    const last = this.#lastListings.get(znode);
    if (last?.bytes.equals(listing.bytes) && (stat === null || stat.cversion === last.cversion)) {
      if (stat !== null) this.onStat(znode, stat, zxid);
      return;
    }
    this.onListing(znode, listing.decode(), stat, zxid);
    const bytes = Buffer.allocUnsafeSlow(listing.bytes.length);
    listing.bytes.copy(bytes);
    this.#lastListings.set(znode, { bytes, cversion: stat?.cversion ?? -1 });
  }

  /** @param stat null for getChildren, which has none */
  onListing(znode: Znode, names: readonly string[], stat: Stat | null, zxid: number): void {
    checkReadable(znode);
    if (stat !== null) this.onStat(znode, stat, zxid);
    const { length } = znode.children;
    const isListed = new Uint8Array(length);
    for (const name of names) {
      const index = znode.indexOf.get(name);
      if (index === undefined) throw wrongListing(znode, `${JSON.stringify(name)}, never a child`);
      if (isListed[index] === 1) throw wrongListing(znode, `${JSON.stringify(name)} twice`);
      isListed[index] = 1;
    }
    const count = stat?.numChildren ?? (znode.kind === 'window' ? names.length : length);
    if (names.length !== count) throw wrongListing(znode, `${names.length} of ${count} names`);
    if (znode.kind !== 'window' || count === 0) return;
    const first =
      stat === null
        ? isListed.findIndex((is, i) => is === 1 && isListed[(i + length - 1) % length] === 0)
        : (stat.cversion - count) / 2;
    let found = 0;
    while (found < count && isListed[(first + found) % length] === 1) found += 1;
    if (found < count || count > WINDOW_CHILD_COUNT) {
      const when = stat === null ? 'together' : `at cversion ${stat.cversion}`;
      throw wrongListing(znode, `names that did not exist ${when}: ${JSON.stringify(names)}`);
    }
  }
}

function checkReadable({ kind, path }: Znode): void {
  if (kind === 'missing' || kind === 'denied') {
    throw new Violation('ErrorCode', `${path}, which is ${kind}, was read without an error`);
  }
}

function wrongListing({ path }: Znode, what: string): Violation {
  return new Violation('Listing', `the listing of ${path} has ${what}`);
}
