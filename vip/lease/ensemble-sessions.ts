import { type ACL, OPEN_ACL_UNSAFE, Permission } from '../../client/index.ts';
import type { Timer } from '../../lib/clock.ts';
import { type HedgedOptions, HedgedRequest } from './hedged-request.ts';
import { ownerOf } from './node-owner.ts';
import type {
  Clock,
  ListedEnsemble,
  ListResult,
  NodeChange,
  ReadResult,
  WriteResult,
} from './ports.ts';
import type { ChangeResult, OpenConnection, ServerConnection } from './server-connection.ts';
import { type ServerRequest, ServerSession } from './server-session.ts';

/**
 * Multiple of the recent latency for which a write waits at a server that is alive. A write that
 * just misses a flush of the disk takes twice as long as the one before.
 */
const PATIENCE_FACTOR = 2.25;

/**
 * Beyond `singleCount` requests in flight, further ones are collected for `delayMs`, and go to a
 * server together: each would otherwise have its own probe, and be repeated at the next server only
 * because it waits behind the others. A server gets `requestMs` more for each of them.
 */
const BATCH = { singleCount: 8, delayMs: 2, maxCount: 500, requestMs: 1 } as const;

type Result = ReadResult | WriteResult | ChangeResult | ListResult;

type Request<T> = {
  /** @param parents those that a request of the same batch has created */
  readonly request: (server: ServerSession, parents: Set<string>) => ServerRequest<T>;
  readonly onResult: (result: T | { readonly kind: 'unknown' }) => void;
};

const ANYONE = { scheme: 'world', id: 'anyone' };

/**
 * Reaches the ensemble through a session with each server, so that a silent server costs
 * NEXT_SERVER_MS, and a slow ensemble gets each write once.
 */
export class EnsembleSessions implements ListedEnsemble {
  /** Number of entries in the connect string. A name can stand for more servers. */
  readonly serverCount: number;
  readonly #chroot: string;
  readonly #acl: readonly ACL[];
  readonly #requestLimitMs: number;
  readonly #clock: Clock;
  /** The server that replied first last time is the first one. */
  #servers: readonly ServerSession[] = [];
  readonly #onClose: (() => void) | undefined;
  readonly #requests = new Set<{ onConnected(server: ServerSession): void }>();
  /** Latencies of the last two writes. */
  #latenciesMs: readonly [number, number] = [0, 0];
  readonly #batches: Record<'read' | 'write', Request<Result>[]> = { read: [], write: [] };
  #batchTimer: Timer | null = null;

  /** @param servers open sessions without a chroot: the chroot is created if it is missing */
  constructor(
    servers: readonly OpenConnection[],
    options: {
      /** Prefix of all paths; '' for none. */
      readonly chroot: string;
      /** Null admits every client to the nodes. */
      readonly password: string | null;
      /** Time after which a request without a reply ends as `unknown`. */
      readonly requestLimitMs: number;
      readonly serverCount?: number;
      readonly onClose?: () => void;
    },
    clock: Clock,
  ) {
    this.serverCount = options.serverCount ?? servers.length;
    this.#onClose = options.onClose;
    this.#chroot = options.chroot;
    this.#acl = options.password === null ? OPEN_ACL_UNSAFE : [ownerOf(options.password)];
    this.#requestLimitMs = options.requestLimitMs;
    this.#clock = clock;
    for (const open of servers) this.add(open);
  }

  /** Adds a server, and returns the function that removes it. */
  add(open: OpenConnection): () => void {
    const server: ServerSession = new ServerSession(open, this.#clock, () => {
      for (const request of [...this.#requests]) request.onConnected(server);
    });
    this.#servers = [...this.#servers, server];
    return () => {
      this.#servers = this.#servers.filter((other) => other !== server);
      server.retire();
    };
  }

  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void {
    this.#readWatched<ReadResult>(
      (connection, ...rest) => connection.read(this.#chroot + path, ...rest),
      { onResult, onChanged },
    );
  }

  list(path: string, onResult: (result: ListResult) => void, onChanged: () => void): void {
    this.#readWatched<ListResult>(
      (connection, ...rest) => connection.list(this.#chroot + path, ...rest),
      { onResult, onChanged },
    );
  }

  #readWatched<T extends ReadResult | ListResult>(
    read: (connection: ServerConnection, onReply: (result: T) => void, watch: () => void) => void,
    { onResult, onChanged }: Pick<Request<T>, 'onResult'> & { readonly onChanged: () => void },
  ): void {
    let hasResult = false;
    let isChanged = false;
    const report = (): void => {
      if (hasResult && isChanged) onChanged();
    };
    // Each server that was asked has a watch. The first event counts, and only after the result.
    const onEvent = (): void => {
      if (isChanged) return;
      isChanged = true;
      report();
    };
    this.#send<T>('read', {
      request: (server) => (connection, onReply) => {
        const watch = server.watch(onEvent);
        const onRead = (result: T): void => {
          if (result.kind !== 'node') watch.cancel();
          onReply(result);
        };
        read(connection, onRead, watch.fire);
      },
      onResult: (result) => {
        onResult(result);
        hasResult = true;
        report();
      },
    });
  }

  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    const full = changes.map((change) => ({ ...change, path: this.#chroot + change.path }));
    this.#send<WriteResult>('write', {
      request: () => (connection, onReply) => connection.write(full, onReply),
      onResult,
    });
  }

  create(path: string, data: Uint8Array, onDone: () => void, access?: 'public'): void {
    const open =
      access === 'public' ? [{ perms: Permission.READ | Permission.WRITE, id: ANYONE }] : [];
    const node = { path: this.#chroot + path, data, acl: [...open, ...this.#acl] };
    this.#send<ChangeResult>('write', {
      request: (_, parents) => (connection, onReply) => {
        this.#createParents(connection, node.path, parents);
        connection.create(node, onReply);
      },
      onResult: () => onDone(),
    });
  }

  /**
   * Gives nodes the ACL of the present password, after it was changed. Requires that the sessions
   * still have the identity of the old one, too. Returns the nodes for which this has failed.
   */
  async adopt(paths: readonly string[]): Promise<readonly string[]> {
    const setAcl = (path: string): Promise<ChangeResult> =>
      new Promise((onResult) =>
        this.#send<ChangeResult>('write', {
          request: () => (connection, onReply) =>
            connection.setAcl(this.#chroot + path, this.#acl, onReply),
          onResult,
        }),
      );
    const results = await Promise.all(paths.map(setAcl));
    return paths.filter((_, index) => results[index]?.kind !== 'done');
  }

  /** Number of servers that can be reached. */
  get connectedCount(): number {
    const connected = this.#servers.filter(({ isConnected }) => isConnected);
    return new Set(connected.map((it) => it.serverId ?? it)).size;
  }

  /** Latency of the faster of the last two writes, so that one stall does not count. */
  get writeLatencyMs(): number {
    return Math.min(...this.#latenciesMs);
  }

  async close(): Promise<void> {
    this.#onClose?.();
    await Promise.all(this.#servers.map((it) => new Promise<void>((done) => it.close(done))));
  }

  /** Does not wait for the replies: the server executes the requests of a session in order. */
  #createParents(connection: ServerConnection, path: string, created: Set<string>): void {
    // Machines with other passwords have nodes there, too.
    const acl = [{ perms: Permission.READ | Permission.CREATE, id: ANYONE }, ...this.#acl];
    for (let end = path.indexOf('/', 1); end !== -1; end = path.indexOf('/', end + 1)) {
      const parent = path.slice(0, end);
      if (!created.has(parent)) connection.create({ path: parent, data: null, acl }, () => {});
      created.add(parent);
    }
  }

  #send<T extends Result>(kind: 'read' | 'write', { request, onResult }: Request<T>): void {
    if (this.#requests.size < BATCH.singleCount && this.#batchTimer === null) {
      this.#hedge(kind, { request: (server) => request(server, new Set()), onResult }, 1);
      return;
    }
    this.#batches[kind].push({ request, onResult } as Request<Result>);
    this.#batchTimer ??= this.#clock.setTimer(BATCH.delayMs, () => {
      this.#batchTimer = null;
      for (const each of ['write', 'read'] as const) {
        const waiting = this.#batches[each];
        while (waiting.length > 0) this.#sendBatch(each, waiting.splice(0, BATCH.maxCount));
      }
    });
  }

  #sendBatch(kind: 'read' | 'write', batch: readonly Request<Result>[]): void {
    type Replies = { readonly kind: 'replies' | 'conflict' | 'unknown'; readonly all: Result[] };
    // Two copies can overtake each other, so that each executes a part. A success of either counts.
    const failures = ['unknown', 'conflict'] as const;
    const all: Result[] = [];
    const rankOf = (result?: Result): number => {
      const at = (failures as readonly string[]).indexOf(result?.kind ?? 'unknown');
      return at === -1 ? failures.length : at;
    };
    const request: HedgedOptions<Replies>['request'] = (server) => (connection, onReply) => {
      const parents = new Set<string>();
      let count = 0;
      batch.forEach((each, at) => {
        each.request(server, parents)(connection, (result) => {
          if (rankOf(result) >= rankOf(all[at])) all[at] = result;
          if (++count < batch.length) return;
          const failure = failures.find((it) => all.some((reply) => reply.kind === it));
          onReply({ kind: failure ?? 'replies', all });
        });
      });
    };
    const onResult: HedgedOptions<Replies>['onResult'] = (replies) => {
      for (const [at, each] of batch.entries()) {
        each.onResult('all' in replies ? replies.all[at]! : replies);
      }
    };
    this.#hedge(kind, { request, onResult }, batch.length);
  }

  /** @param count number of requests that it consists of */
  #hedge<T extends { readonly kind: string }>(
    kind: 'read' | 'write',
    { request, onResult }: Pick<HedgedOptions<T>, 'request' | 'onResult'>,
    count: number,
  ): void {
    const batchMs = (count - 1) * BATCH.requestMs;
    const hedged: HedgedRequest<T> = new HedgedRequest<T>(
      {
        servers: () => this.#servers,
        request,
        limitMs: this.#requestLimitMs,
        // Copies of a read cost no flush.
        patienceMs: batchMs + (kind === 'write' ? PATIENCE_FACTOR * this.writeLatencyMs : 0),
        onFirstReply: (server, latencyMs) => {
          this.#servers = [server, ...this.#servers.filter((other) => other !== server)];
          if (kind === 'write' && count <= BATCH.singleCount)
            this.#latenciesMs = [this.#latenciesMs[1], latencyMs];
        },
        onResult: (result) => {
          this.#requests.delete(hedged);
          onResult(result);
        },
      },
      this.#clock,
    );
    this.#requests.add(hedged);
    hedged.advance();
  }
}
