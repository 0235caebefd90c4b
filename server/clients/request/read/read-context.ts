import type { Config } from '../../../../config/config-type.ts';
import type { Id } from '../../../../protocol/generated/data.ts';
import type { DataTree } from '../../../../storage/tree/data-tree.ts';
import type { NamespaceTraffic } from '../../../metrics/namespace-traffic.ts';
import type { AccessControl } from '../../auth/access-control.ts';
import type { ConnectionTickets } from '../../auth/connection-tickets.ts';
import type { Watcher, WatchManager } from '../../watch/watch-manager.ts';
import { WatchMode } from '../../watch/watch-table.ts';
import type { Requester, Session } from '../request.ts';
import { type NodePart, NodeRead, type SharedBody } from './node-read.ts';

/** Length from which on equal replies share their body. */
const SHARED_BYTES = 128 << 10;

/** Why a list is rejected. */
export type LongListRefusal = 'too long' | 'too many' | 'too slow' | 'no memory';

/** What reads need of a server that has the requests of ClickHouse Keeper. */
export interface KeeperReads {
  /** The tree with `/keeper`; null while the feature flags are withheld. */
  readonly tree: DataTree | null;
  /** Called before a client gets the reply about a child of `/keeper`. */
  onAsked(client: Watcher, path: string): void;
  /** Returns whether a client has read the feature flags on its connection. */
  hasFlags(client: Watcher): boolean;
  /** Called when a list was rejected at this path, because of its size. */
  onLongList(session: Session, path: string, why: LongListRefusal, requestBytes: number): void;
}

/** The read that the main thread executes. A server has one instance. */
export class ReadContext extends NodeRead {
  static #count = 0;
  /** Shared bodies outlast a service, and a restore can change data without its Stat. */
  readonly #id = ReadContext.#count++;
  /** The data; during a read of `/keeper`, the tree of that. */
  tree: DataTree;
  readonly watches: WatchManager;
  readonly access: AccessControl;
  readonly traffic: NamespaceTraffic;
  /** Null if the server answers no HTTP requests. */
  readonly tickets: ConnectionTickets | null;
  readonly config: Pick<Config, 'multiRead' | 'enforceQuota'>;
  /** As in Features. */
  readonly canRaise: boolean;
  /** Null without `clickhouse.enabled`. */
  readonly keeper: KeeperReads | null;
  watcher!: Watcher & Pick<Requester, 'shareBody'>;
  ids: readonly Id[] = [];
  session!: Session;

  constructor(
    tree: DataTree,
    watches: WatchManager,
    access: AccessControl,
    options: {
      readonly maxBufferBytes: number;
      readonly config: ReadContext['config'];
      readonly canRaise: boolean;
      readonly keeper: KeeperReads | null;
      /** Counts the reads. */
      readonly traffic: NamespaceTraffic;
      readonly tickets: ConnectionTickets | null;
    },
  ) {
    super(options);
    this.tree = tree;
    this.watches = watches;
    this.access = access;
    this.config = options.config;
    this.canRaise = options.canRaise;
    this.keeper = options.keeper;
    this.traffic = options.traffic;
    this.tickets = options.tickets;
  }

  watch(table: 'data' | 'children'): void {
    const { data, children } = this.watches;
    (table === 'data' ? data : children).add(this.path, this.watcher, WatchMode.STANDARD);
  }

  /** As for the response cache of Apache ZooKeeper, path and Stat determine the content. */
  override sharesBody(node: number, body: SharedBody): boolean {
    const { tree, writer } = this;
    const bytes = body === 'data and stat' ? tree.dataLength(node) : tree.childrenBytes(node);
    if (bytes < SHARED_BYTES) return false;
    const { offset } = writer;
    tree.writeStat(node, writer);
    const stat = writer.buffer.toString('latin1', offset, writer.offset);
    writer.offset = offset;
    return this.watcher.shareBody(`${this.#id} ${body} ${stat}${this.path}`);
  }

  recordTraffic(node: number, part: NodePart): void {
    let bytes = 0;
    if (part === 'data') bytes = this.tree.dataLength(node);
    else if (part === 'children') bytes = this.tree.childNamesBytes(node);
    this.traffic.read(this.reader.buffer, this.pathStart, this.pathEnd, bytes);
  }

  permits(node: number, permissions: number): boolean {
    return this.access.permits(this.tree.acl(node), permissions, this.ids);
  }
}
