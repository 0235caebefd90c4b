import { JuteReader, type JuteReaderOptions, type JuteWriter } from 'jute-ts';
import { MalformedRequestError } from '../../../../protocol/malformed-request-error.ts';

/** What exists and getData need of a tree: a DataTree, or a TreeView or ReadView of one. */
export interface ReadableNodes {
  /** Returns the node whose path is in `bytes[offset, offset + length)`; −1 if there is none. */
  findBytes(bytes: Uint8Array, offset: number, length: number): number;
  writeStat(node: number, writer: JuteWriter): void;
  writeDataAndStat(node: number, writer: JuteWriter): void;
}

/** What getChildren needs, too. */
export interface ReadableTree extends ReadableNodes {
  writeChildren(node: number, writer: JuteWriter): void;
}

/** The part of a node that a read returns. */
export type NodePart = 'stat' | 'data' | 'children';

/** The bodies that can be long. */
export type SharedBody = 'data and stat' | 'children' | 'children and stat';

/**
 * A read of one node, which the main thread (ReadContext) or a socket thread (ViewRead) executes.
 * An instance is reused for every read, so that a read allocates nothing.
 */
export abstract class NodeRead<Tree extends ReadableNodes = ReadableTree> {
  abstract readonly tree: Tree;
  /** Positioned at the body of the request. */
  readonly reader: JuteReader;
  /** Writer for the body of the reply. */
  writer!: JuteWriter;
  /** Position in `reader.buffer` of the path that `readNode` read. */
  protected pathStart = 0;
  protected pathEnd = 0;

  constructor(options: JuteReaderOptions = {}) {
    this.reader = new JuteReader(options);
  }

  /** Whether the client has one of `permissions` on the node. */
  abstract permits(node: number, permissions: number): boolean;

  /** Sets a one-time watch on the path that `readNode` read. */
  abstract watch(table: 'data' | 'children'): void;

  /** Counts the read in the metrics of the path's namespace. */
  abstract recordTraffic(node: number, part: NodePart): void;

  /**
   * Returns whether an equal reply provides the whole body, so that it need not be written. Called
   * last, when the read is known to succeed.
   */
  sharesBody(_node: number, _body: SharedBody): boolean {
    return false;
  }

  /**
   * Reads a path and returns its node; −1 if there is none. The path is not converted to a string.
   */
  readNode(field: string): number {
    const { reader } = this;
    reader.field = field;
    const length = reader.readInt();
    if (length < 0 || length > reader.remaining) {
      throw new MalformedRequestError(`${field} has length ${length} of ${reader.remaining} bytes`);
    }
    this.pathStart = reader.offset;
    this.pathEnd = reader.offset + length;
    reader.offset = this.pathEnd;
    return this.tree.findBytes(reader.buffer, this.pathStart, length);
  }

  /** Path that `readNode` read, as a string. */
  get path(): string {
    return this.reader.buffer.toString('utf8', this.pathStart, this.pathEnd);
  }

  get pathIsEmpty(): boolean {
    return this.pathStart === this.pathEnd;
  }

  /** Whether the path that `readNode` read contains a NUL. */
  get pathHasNul(): boolean {
    const at = this.reader.buffer.indexOf(0, this.pathStart);
    return at >= 0 && at < this.pathEnd;
  }
}
