import type { Int64 } from 'jute-ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import type { ACL, StatPersisted } from '../../../protocol/generated/data.ts';
import { equalInt64, int64Key, int64ToNumber } from '../../../protocol/int64.ts';
import type { Database } from '../../../storage/database.ts';
import { SnapshotError } from '../../../storage/snapshot/snapshot-error.ts';
import type { SnapshotSink } from '../../../storage/snapshot/snapshot-reader.ts';
import { SlotBits } from '../../../storage/tree/memory/slot-set.ts';
import { dataOf, type SnapshotNode, statOf } from '../../../storage/tree/node-record.ts';
import type { WallClock } from '../../output/output.ts';
import { aclText, dataText, hexText, sizeText } from '../../output/value-text.ts';
import { SnapshotTables, treePathOf, visitNodes } from '../node-view.ts';

/** Kinds of differences that a comparison can ignore. */
export const COMPARED_FIELDS = [
  'data',
  'acl',
  'owner',
  'versions',
  'zxids',
  'times',
  'sessions',
  'system',
] as const;
export type ComparedField = (typeof COMPARED_FIELDS)[number];

/** Replaces an ACL list that a snapshot does not contain. */
export const UNKNOWN_ACL: readonly ACL[] = [{ perms: 0, id: { scheme: 'unknown', id: '' } }];

/** Values of a field that differs, for people. */
export type FieldDifference = {
  readonly field: string;
  readonly a: string;
  readonly b: string;
};

export type Difference =
  | {
      readonly kind: 'only in A' | 'only in B';
      readonly path: string;
      readonly dataBytes: number | null;
    }
  | { readonly kind: 'differs'; readonly path: string; readonly fields: readonly FieldDifference[] }
  | { readonly kind: 'session only in A' | 'session only in B'; readonly session: Int64 }
  | {
      readonly kind: 'session differs';
      readonly session: Int64;
      readonly fields: readonly FieldDifference[];
    };

export type DifferencesOptions = {
  readonly ignored: ReadonlySet<ComparedField>;
  /** The comparison covers only this znode and its descendants. */
  readonly path: string;
  readonly time: WallClock;
  /** Path of B, for errors. */
  readonly file: string;
};

const SYSTEM_PATH = '/zookeeper';

/**
 * Compares a snapshot B, while it is read, with the tree of A, and passes each difference to
 * `found`. It keeps one bit for each znode of A, and of B only the sessions and ACL lists.
 */
export class SnapshotDifferences implements SnapshotSink {
  readonly #a: Database;
  readonly #options: DifferencesOptions;
  readonly #found: (difference: Difference) => void;
  readonly #tables: SnapshotTables = new SnapshotTables();
  /** Znodes of A that are also in B. */
  readonly #seen: SlotBits = new SlotBits();

  constructor(a: Database, options: DifferencesOptions, found: (difference: Difference) => void) {
    this.#a = a;
    this.#options = options;
    this.#found = found;
  }

  session(id: Int64, timeoutMs: number): void {
    this.#tables.session(id, timeoutMs);
    if (this.#ignores('sessions')) return;
    const own = this.#a.sessions.get(int64Key(id));
    if (own === undefined) {
      this.#found({ kind: 'session only in B', session: id });
    } else if (own.timeoutMs !== timeoutMs) {
      const field = { field: 'timeout', a: `${own.timeoutMs} ms`, b: `${timeoutMs} ms` };
      this.#found({ kind: 'session differs', session: id, fields: [field] });
    }
  }

  acl(key: number, acl: readonly ACL[]): void {
    this.#tables.acl(key, acl);
  }

  node(node: SnapshotNode, offset: number): void {
    const { bytes, pathAt, pathBytes } = node;
    const path = treePathOf(node);
    if (!this.#isCompared(path)) return;
    const slot = this.#a.tree.findBytes(bytes, pathAt, pathBytes);
    if (slot < 0) {
      this.#found(onlyIn('only in B', path, node));
      return;
    }
    if (!this.#seen.add(slot)) {
      const problem = `node ${JSON.stringify(path)} appears twice`;
      throw new SnapshotError({ code: 'BAD_STRUCTURE', file: this.#options.file, offset, problem });
    }
    const fields = this.#fieldsOf(node, slot);
    if (fields.length > 0) this.#found({ kind: 'differs', path, fields });
  }

  /** Finds what only A has. Call this after the last znode of B. */
  finish(): void {
    const { tree, sessions } = this.#a;
    if (!this.#ignores('sessions')) {
      for (const [key, { id }] of sessions) {
        if (this.#tables.sessions.has(key)) continue;
        this.#found({ kind: 'session only in A', session: id });
      }
    }
    visitNodes(tree, (image, slot) => {
      const path = treePathOf(image);
      if (this.#seen.has(slot) || !this.#isCompared(path)) return;
      this.#found(onlyIn('only in A', path, image));
    });
  }

  #isCompared(path: string): boolean {
    if (!isBelow(path, this.#options.path)) return false;
    return !this.#ignores('system') || !isBelow(path, SYSTEM_PATH);
  }

  #ignores(field: ComparedField): boolean {
    return this.#options.ignored.has(field);
  }

  #fieldsOf(node: SnapshotNode, slot: number): FieldDifference[] {
    const { tree } = this.#a;
    const fields: FieldDifference[] = [];
    if (!this.#ignores('data')) addData(fields, tree.data(slot), dataOf(node));
    if (!this.#ignores('acl')) {
      const [a, b] = [tree.acl(slot), this.#tables.aclOf(node) ?? UNKNOWN_ACL];
      if (a !== b) addText(fields, 'acl', aclText(a), aclText(b));
    }
    this.#addStat(fields, tree.statPersisted(slot), statOf(node));
    return fields;
  }

  #addStat(fields: FieldDifference[], a: StatPersisted, b: StatPersisted): void {
    const time = (ms: Int64): string => this.#options.time.format(int64ToNumber(ms));
    if (!this.#ignores('versions')) {
      for (const field of ['version', 'cversion', 'aversion'] as const) {
        if (a[field] !== b[field]) addText(fields, field, String(a[field]), String(b[field]));
      }
    }
    if (!this.#ignores('zxids')) {
      for (const field of ['czxid', 'mzxid', 'pzxid'] as const) {
        addLong(fields, field, [a[field], b[field]], hexText);
      }
    }
    if (!this.#ignores('times')) {
      for (const field of ['ctime', 'mtime'] as const) {
        addLong(fields, field, [a[field], b[field]], time);
      }
    }
    if (this.#ignores('owner')) return;
    addLong(fields, 'ephemeralOwner', [a.ephemeralOwner, b.ephemeralOwner], hexText);
  }
}

function onlyIn(kind: 'only in A' | 'only in B', path: string, node: SnapshotNode): Difference {
  return { kind, path, dataBytes: node.dataBytes < 0 ? null : node.dataBytes };
}

function addLong(
  fields: FieldDifference[],
  field: string,
  [a, b]: readonly [Int64, Int64],
  toText: (value: Int64) => string,
): void {
  if (!equalInt64(a, b)) fields.push({ field, a: toText(a), b: toText(b) });
}

function addText(fields: FieldDifference[], field: string, a: string, b: string): void {
  if (a !== b) fields.push({ field, a, b });
}

function addData(fields: FieldDifference[], a: Buffer | null, b: Buffer | null): void {
  if (a === null ? b === null : b !== null && a.equals(b)) return;
  const isShort = [a, b].every((data) => (data?.length ?? 0) <= SHOWN_DATA_BYTES);
  const textOf = (data: Buffer | null) =>
    isShort ? dataText(data) : sizeText(data?.length ?? null);
  fields.push({ field: 'data', a: textOf(a), b: textOf(b) });
}

/** Limit in bytes up to which data is printed; for larger data only the size is. */
const SHOWN_DATA_BYTES = 40;
