import type { JuteWriter } from 'jute-ts';
import { int64Key } from '../../../protocol/int64.ts';
import { zxidToString } from '../../../protocol/zxid.ts';
import type { Database } from '../../../storage/database.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import { growingWriter } from '../../support/frames.ts';

/**
 * Everything in a database that clients can see or that later transactions depend on, one fact per
 * line. Two databases are equal if their lines are. Internal ids, of nodes and ACL lists, are not
 * included.
 */
export class DatabaseState {
  readonly lines: readonly string[];

  constructor(database: Database) {
    const { tree, sessions } = database;
    const nodes: string[] = [];
    const output = new NodeOutput(tree);
    visit(tree, '/', (path) => nodes.push(output.lineOf(path)));
    this.lines = [
      `last zxid ${zxidToString(database.lastProcessedZxid)}`,
      `digest ${int64Key(tree.digest)}`,
      `${tree.nodeCount} nodes, ${tree.ephemeralCount} ephemerals, ${tree.approximateDataSize} bytes`,
      ...[...sessions.values()]
        .map(({ id, timeoutMs }) => `session ${int64Key(id)} ${timeoutMs}`)
        .sort(),
      ...[...tree.ephemeralOwners()]
        .filter(({ paths }) => paths.length > 0)
        .map(
          ({ session, paths }) => `ephemerals of ${int64Key(session)}: ${paths.sort().join(' ')}`,
        )
        .sort(),
      `containers ${[...tree.containerPaths()].sort().join(' ')}`,
      `with a TTL ${[...tree.ttlPaths()].sort().join(' ')}`,
      ...nodes,
    ];
  }

  /** Returns the first different line of both; null if there is none. */
  differenceFrom(other: DatabaseState): string | null {
    const count = Math.max(this.lines.length, other.lines.length);
    for (let i = 0; i < count; i++) {
      const [ours, theirs] = [this.lines[i], other.lines[i]];
      if (ours !== theirs) return `${shown(theirs)} was expected, and ${shown(ours)} is there`;
    }
    return null;
  }
}

const SHOWN_CHARACTERS = 300;

function shown(line: string | undefined): string {
  return line === undefined ? 'nothing' : JSON.stringify(line.slice(0, SHOWN_CHARACTERS));
}

/** Visits parents first, and siblings by name. */
function visit(tree: DataTree, path: string, use: (path: string) => void): void {
  use(path);
  const prefix = path === '/' ? '' : path;
  for (const name of tree.children(tree.find(path)).sort()) visit(tree, `${prefix}/${name}`, use);
}

class NodeOutput {
  readonly #tree: DataTree;
  readonly #writer: JuteWriter = growingWriter();
  #buffer: Buffer = Buffer.alloc(1 << 16);

  constructor(tree: DataTree) {
    this.#tree = tree;
  }

  lineOf(path: string): string {
    const tree = this.#tree;
    const node = tree.find(path);
    const writer = this.#writer.reset(this.#buffer);
    tree.writeDataAndStat(node, writer);
    this.#buffer = writer.buffer;
    const answer = writer.buffer.toString('latin1', 0, writer.offset);
    const facts = [tree.childrenBytes(node), tree.nodeDigest(node), tree.quotaPrefix(path)];
    // The Stat is first, because messages show only the first characters.
    const stat = JSON.stringify(tree.statPersisted(node));
    return `${path} ${stat} ${JSON.stringify(tree.acl(node))} ${facts.join(' ')} ${answer}`;
  }
}
