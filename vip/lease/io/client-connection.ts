import type { Socket } from 'node:net';
import { type ACL, ErrorCode, isZkError, type OkapiClient } from '../../../client/index.ts';
import type { ListResult, NodeChange, ReadResult, WriteResult } from '../ports.ts';
import type { ChangeResult, NewNode, ServerConnection } from '../server-connection.ts';

/** Longest wait for the reply to closeSession. Without it, the session expires. */
const CLOSE_MS = 500;

/** The connection with one server, by Okapi's client. An exception of a callback is a bug. */
export class ClientConnection implements ServerConnection {
  readonly #client: OkapiClient;
  readonly #socket: () => Socket | undefined;

  /** @param socket returns the socket that the client has opened last */
  constructor(client: OkapiClient, socket: () => Socket | undefined) {
    this.#client = client;
    this.#socket = socket;
  }

  get isConnected(): boolean {
    return this.#client.state === 'connected';
  }

  get serverId(): number | undefined {
    const { endpoint, session } = this.#client;
    // A session id begins with the id of the server that has created it.
    return endpoint?.address === undefined || session === null ? undefined : session.id.hi >>> 24;
  }

  get isDialing(): boolean {
    const socket = this.#socket();
    // A socket has no port while its host name is resolved.
    return socket?.connecting === true && (socket.localPort ?? 0) > 0;
  }

  probe(onResult: (isAnswered: boolean) => void): void {
    const isAnswered = this.#client.exists('/').then(
      () => true,
      (error) => isZkError(error, ErrorCode.NOAUTH),
    );
    void isAnswered.then(onResult);
  }

  read(path: string, onResult: (result: ReadResult) => void, onChanged: () => void): void {
    void this.#read(path, onChanged).then(onResult);
  }

  list(path: string, onResult: (result: ListResult) => void, watch: () => void): void {
    const listed = this.#client.getChildren(path, { watch });
    void listed.then((names): ListResult => ({ kind: 'node', names }), failedRead).then(onResult);
  }

  write(changes: readonly NodeChange[], onResult: (result: WriteResult) => void): void {
    void this.#write(changes).then(onResult);
  }

  create({ path, data, acl }: NewNode, onResult: (result: ChangeResult) => void): void {
    void toChangeResult(this.#client.create(path, data, { acl })).then(onResult);
  }

  setAcl(path: string, acl: readonly ACL[], onResult: (result: ChangeResult) => void): void {
    void toChangeResult(this.#client.setACL(path, acl)).then(onResult);
  }

  close(onClosed: () => void): void {
    const timer = setTimeout(() => this.#socket()?.destroy(), CLOSE_MS);
    void this.#client.close().then(() => {
      clearTimeout(timer);
      onClosed();
    });
  }

  async #read(path: string, watch: () => void): Promise<ReadResult> {
    try {
      // A server may be behind. Both requests are sent at once, and executed in order.
      const synced = this.#client.sync(path);
      synced.catch(() => undefined);
      const { data, stat } = await this.#client.getData(path, { watch });
      await synced;
      return { kind: 'node', version: stat.version, data: data ?? new Uint8Array() };
    } catch (error) {
      return failedRead(error);
    }
  }

  async #write(changes: readonly NodeChange[]): Promise<WriteResult> {
    try {
      const results = await this.#client.multi(
        changes.map((change) => ({ kind: 'setData', ...change })),
      );
      const stats = results.flatMap((result) => (result.kind === 'setData' ? [result.stat] : []));
      const versions = stats.map(({ version }) => version);
      return { kind: 'written', versions, wallMs: stats[0]?.mtimeMs ?? 0 };
    } catch (error) {
      if (isZkError(error, ErrorCode.BADVERSION) || isZkError(error, ErrorCode.NONODE)) {
        return { kind: 'conflict' };
      }
      return { kind: isZkError(error, ErrorCode.NOAUTH) ? 'refused' : 'unknown' };
    }
  }
}

function failedRead(error: unknown): Exclude<ReadResult, { kind: 'node' }> {
  if (isZkError(error, ErrorCode.NONODE)) return { kind: 'missing' };
  return { kind: isZkError(error, ErrorCode.NOAUTH) ? 'refused' : 'unknown' };
}

async function toChangeResult(change: Promise<unknown>): Promise<ChangeResult> {
  try {
    await change;
    return { kind: 'done' };
  } catch (error) {
    if (isZkError(error, ErrorCode.NODEEXISTS)) return { kind: 'done' };
    const isRejected = isZkError(error, ErrorCode.NOAUTH) || isZkError(error, ErrorCode.NONODE);
    return { kind: isRejected ? 'failed' : 'unknown' };
  }
}
