import { JuteReader } from 'jute-ts';
import type { Config } from '../../../config/config-type.ts';
import { shortened } from '../../../lib/client-text.ts';
import type { Log } from '../../../lib/log.ts';
import { LogRateLimiter } from '../../../lib/log-rate-limiter.ts';
import {
  API_VERSION_PATH,
  FEATURE_FLAGS,
  FEATURE_FLAGS_PATH,
  type KeeperCapabilities,
  type KeeperSupport,
} from '../../../protocol/keeper.ts';
import { MAX_MULTI_WEIGHT, measureMulti } from '../../../protocol/large-multi.ts';
import { isMalformed } from '../../../protocol/malformed-request-error.ts';
import { hasKeeperOp } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { RecentAcl } from '../../../protocol/recent-acl.ts';
import type { DataTree } from '../../../storage/tree/data-tree.ts';
import type { ServerMetrics } from '../../metrics/server-metrics.ts';
import type { Clock } from '../../ports.ts';
import {
  featureFlagsOf,
  keeperTreeOf,
  maxRequestBytesOf,
} from '../request/keeper/read/keeper-tree.ts';
import type { KeeperReads } from '../request/read/read-context.ts';
import type { Session } from '../request/request.ts';
import { LACKING_MEMBERS } from '../request/write/large-multis.ts';
import type { Watcher } from '../watch/watch-manager.ts';
import type { ClientConnection } from './client-connection.ts';
import type { ClientMoves } from './client-moves.ts';
import { HEAD_BYTES, readRequestHead } from './request-head.ts';

export type KeeperClientsParts = {
  readonly config: Config;
  readonly connections: ReadonlySet<ClientConnection>;
  readonly moves: Pick<ClientMoves, 'dismiss'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: ServerMetrics;
};

/**
 * What a client believes. If ClickHouse finds no flags, it also asks for the version of the API.
 * That tells it from a person who looks at the flags.
 */
type Belief = 'flags' | 'no flags yet' | 'no flags';

const LONG_LISTS = {
  'too long':
    'read rejected: its reply would exceed multiRead.maxResponseBytes, or 512 MiB; read less at once, as with a lower max_block_size of ClickHouse, or raise that key',
  'too many':
    'multiRead rejected: it has more reads than multiRead.maxOps or than 1,048,576, or it sets watches and exceeds 25,000 of them or 2 MiB; remove that key, or read less at once',
  'no memory':
    'read rejected: its reply is long, and this server has too little memory; read less at once, or give the server more memory',
  'too slow':
    'read rejected: too much of the tree has changed while its reply was written; read less at once, or receive replies faster',
} as const;

type LongRequestRefusal = 'long operation' | 'many operations' | 'lacking members';

const LONG_REQUESTS: Readonly<Record<LongRequestRefusal, string>> = {
  'long operation':
    'request rejected: it, or one operation of it, is longer than jute.maxbuffer; store less in a znode, or increase jute.maxbuffer of all servers',
  'many operations':
    'multi rejected: it has more than 1,048,576 operations, where a create counts twice; write fewer rows or files at once',
  'lacking members': LACKING_MEMBERS,
};

/** long xid, int type. */
const HEADER_BYTES = 12;
/** int xid, int type. */
const BODY_AT = 8;
const WARNING_INTERVAL_MS = 60_000;
const MAX_LOGGED_PATH_LENGTH = 1024;

/**
 * The clients of a server with `clickhouse.enabled`: which feature flags they get, and how their
 * requests are admitted.
 *
 * ClickHouse reads the flags once for each connection. So a connection is closed when its belief
 * must change: it has the flags and the leader lacks the requests, or it has none and they are
 * announced. ClickHouse then opens another, and reads them again.
 */
export class KeeperClients implements KeeperReads {
  readonly #parts: KeeperClientsParts;
  readonly #beliefs = new WeakMap<Watcher, Belief>();
  readonly #warnings = new LogRateLimiter({ intervalMs: WARNING_INTERVAL_MS });
  readonly #reader = new JuteReader({ maxBufferBytes: 0x7fff_ffff });
  readonly #acls = new RecentAcl();
  #tree: DataTree | null = null;
  /** What the last leader has decided; null before the first. */
  #ofLeader: KeeperSupport | null = null;
  #takeLargeMultis = false;

  constructor(parts: KeeperClientsParts) {
    this.#parts = parts;
    parts.metrics.show({ keeper_flags_announced: () => Number(this.isAnnounced) });
  }

  get isAnnounced(): boolean {
    return this.#ofLeader === 'announced';
  }

  /** What this server tells the next leader. */
  get capabilities(): KeeperCapabilities {
    return {
      keeper: this.isAnnounced ? 'announced' : 'withheld',
      largeMultis: this.#takeLargeMultis ? 'announced' : 'withheld',
    };
  }

  /** Whether all members take large multis, as the last leader has decided. */
  get takeLargeMultis(): boolean {
    return this.#takeLargeMultis;
  }

  /** As in PrepareContext. */
  get acceptsTtl(): boolean {
    return this.isAnnounced || this.#parts.config.keeper?.impliesTtl !== true;
  }

  get tree(): DataTree | null {
    if (!this.isAnnounced) return null;
    this.#tree ??= keeperTreeOf(this.#parts.config);
    return this.#tree;
  }

  /** Returns the reply to the word `ftfl`. */
  flagsWord(): string {
    const announced = this.isAnnounced ? featureFlagsOf(this.#parts.config) : [];
    return FEATURE_FLAGS.map((flag) => `${flag}\t${announced.includes(flag) ? 1 : 0}\n`).join('');
  }

  /** Called before this server serves under a leader, and when that leader decides anew. */
  follow({ keeper: ofLeader, largeMultis }: KeeperCapabilities): void {
    this.#takeLargeMultis = largeMultis === 'announced';
    if (ofLeader === this.#ofLeader) return;
    this.#ofLeader = ofLeader;
    const { log, clock } = this.#parts;
    if (ofLeader === 'announced') {
      log.info({}, 'announcing the feature flags of ClickHouse Keeper');
      clock.afterTurn(() => this.#dismissUninformed());
    } else if (ofLeader === 'withheld') {
      log.info(
        {},
        'withholding the feature flags of ClickHouse Keeper; the log of the leader names the members that it waits for',
      );
    } else {
      log.warn(
        {},
        'withholding the feature flags of ClickHouse Keeper: the leader lacks its requests; run a release of Okapi with clickhouse.enabled=true on all members',
      );
      for (const connection of this.#believing('flags')) {
        connection.close('the leader lacks the requests of ClickHouse Keeper');
      }
    }
  }

  onAsked(client: Watcher, path: string): void {
    if (path === API_VERSION_PATH && this.#beliefs.get(client) === 'no flags yet') {
      this.#beliefs.set(client, 'no flags');
      // The flags were announced between its two questions.
      if (this.isAnnounced) this.#parts.clock.afterTurn(() => this.#dismissUninformed());
    } else if (this.isAnnounced && (path === FEATURE_FLAGS_PATH || path === API_VERSION_PATH)) {
      this.#beliefs.set(client, 'flags');
    } else if (path === FEATURE_FLAGS_PATH && !this.#beliefs.has(client)) {
      this.#beliefs.set(client, 'no flags yet');
    }
  }

  hasFlags(client: Watcher): boolean {
    return this.#beliefs.get(client) === 'flags';
  }

  #dismissUninformed(): void {
    const uninformed = this.isAnnounced ? this.#believing('no flags') : [];
    if (uninformed.length === 0) return;
    const { log, moves } = this.#parts;
    log.info(
      { count: uninformed.length },
      'closing the connections of ClickHouse that have no feature flags, so that it reads them again',
    );
    for (const connection of uninformed) moves.dismiss(connection);
  }

  #believing(belief: Belief): readonly ClientConnection[] {
    return [...this.#parts.connections].filter((it) => this.#beliefs.get(it) === belief);
  }

  onLongList(
    session: Session,
    path: string,
    why: keyof typeof LONG_LISTS,
    requestBytes: number,
  ): void {
    const { clock, log, metrics } = this.#parts;
    metrics.onTooLong(requestBytes);
    if (!this.#warnings.passes(why, clock.monotonicMs())) return;
    log.warn(
      {
        session: session.hex,
        ...(path !== '' && { path: shortened(path, MAX_LOGGED_PATH_LENGTH) }),
      },
      LONG_LISTS[why],
    );
  }

  /** Returns the length of the longest frame of a client; null if that is `jute.maxbuffer`. */
  maxFrameBytesOf(client: Watcher): number | null {
    // The client may not count all of the header.
    return this.hasFlags(client) ? maxRequestBytesOf(this.#parts.config) + HEADER_BYTES : null;
  }

  /** Returns why the request in `buffer[start, end)` is rejected for its length; else null. */
  whyTooLong(type: number, buffer: Buffer, start: number, end: number): LongRequestRefusal | null {
    const limitBytes = this.#parts.config.juteMaxBufferBytes;
    if (end - start <= limitBytes) return null;
    // A closeSession cannot be rejected, and its body is ignored.
    if (type === OpCode.multiRead || type === OpCode.closeSession) return null;
    if (type !== OpCode.multi) return 'long operation';
    if (!this.#takeLargeMultis) return 'lacking members';
    const size = measureMulti(buffer, start + BODY_AT, end);
    // No znode may be longer than other clients, and readers of snapshots, can take.
    if (size === null || size.longestOpBytes > limitBytes) return 'long operation';
    return size.weight > MAX_MULTI_WEIGHT ? 'many operations' : null;
  }

  /** Called with such a request, from its xid on. */
  onLongRequest(connection: ClientConnection, request: Buffer, why: LongRequestRefusal): void {
    const { clock, config, log, metrics } = this.#parts;
    metrics.onTooLong(request.length);
    if (!this.#warnings.passes(why, clock.monotonicMs())) return;
    const { head } = readRequestHead(request.subarray(0, HEAD_BYTES));
    log.warn(
      {
        client: connection.remote,
        session: connection.sessionHex,
        requestBytes: request.length,
        limitBytes: config.juteMaxBufferBytes,
        ...head,
      },
      LONG_REQUESTS[why],
    );
  }

  /** Returns the type under which a multi is executed. Its body is `buffer[start, end)`. */
  typeOfMulti(buffer: Buffer, start: number, end: number): number {
    try {
      const isKeepers = hasKeeperOp(this.#reader.reset(buffer, start, end), this.#acls);
      return isKeepers ? OpCode.keeperMulti : OpCode.multi;
    } catch (error) {
      if (!isMalformed(error)) throw error;
      return OpCode.multi;
    }
  }
}
