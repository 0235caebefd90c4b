/** A proxy that counts the requests of ClickHouse's client, also those inside of multis. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

/** The first field of a handshake that asks for xids of 8 bytes. */
const XID_64 = 11;
const MULTI = 14;
const MULTI_READ = 22;
const STAT_BYTES = 68;

/** A buffer or string, a list of ACLs, the flag of a watch, or so many other bytes. */
type Field = 'buffer' | 'acl' | 'watch' | number;

const CREATE: readonly Field[] = ['buffer', 'buffer', 'acl', 4];

/** The requests that a multi can contain. It shares no code with the server's decoders. */
const FIELDS: Readonly<Record<number, readonly Field[]>> = {
  1: CREATE,
  2: ['buffer', 4],
  3: ['buffer', 'watch'],
  4: ['buffer', 'watch'],
  5: ['buffer', 'buffer', 4],
  8: ['buffer', 'watch'],
  12: ['buffer', 'watch'],
  13: ['buffer', 4],
  15: CREATE,
  19: CREATE,
  21: [...CREATE, 8],
  500: ['buffer', 'watch', 1],
  501: ['buffer', 4],
  502: CREATE,
  503: ['buffer', 4],
  504: ['buffer', 4, STAT_BYTES],
  505: ['buffer', 4],
  506: ['buffer', 'watch', 3],
  507: ['buffer', 4],
};

export class OpcodeCounter {
  /**
   * Counts by name: `503` alone, `14/503` in a multi, `22/watch` for a read with a watch in a
   * multiRead, and `handshake 11` by its first field.
   */
  readonly counts: Map<string, number> = new Map();
  /** The length of the longest request, without the 4 bytes of that length. */
  longestBytes = 0;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /** Opens a port for each server of the loopback, and resolves with their connect string. */
  async before(connectString: string): Promise<string> {
    const addresses: string[] = [];
    for (const address of connectString.split(',')) {
      const port = Number(address.split(':')[1]);
      const server = createServer((client) => this.#onClient(client, port));
      this.#servers.push(server);
      await once(server.listen(0, '127.0.0.1'), 'listening');
      addresses.push(`127.0.0.1:${(server.address() as { port: number }).port}`);
    }
    return addresses.join();
  }

  get summary(): string {
    const byName = [...this.counts].sort(([a], [b]) => a.localeCompare(b, 'en', { numeric: true }));
    return byName.map(([name, count]) => `${name}: ${count}`).join(', ');
  }

  stop(): void {
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #onClient(client: Socket, port: number): void {
    const server = connect({ host: '127.0.0.1', port });
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(from);
      from.setNoDelay(true).pipe(to);
      from.on('error', () => to.destroy());
      from.on('close', () => this.#sockets.delete(from));
    }
    let unread: Buffer = Buffer.alloc(0);
    let xidBytes: number | undefined;
    client.on('data', (chunk: Buffer) => {
      unread = Buffer.concat([unread, chunk]);
      while (unread.length >= 8) {
        const version = xidBytes === undefined ? unread.readInt32BE(4) : 0;
        // The length of a handshake omits its flags: one in version 11, and two in 12.
        const end = 4 + unread.readInt32BE(0) + Math.max(0, version - XID_64 + 1);
        if (unread.length < end) return;
        if (xidBytes === undefined) this.#add(`handshake ${version}`);
        else this.#onRequest(unread.subarray(4, end), xidBytes);
        xidBytes ??= version === XID_64 ? 8 : 4;
        unread = unread.subarray(end);
      }
    });
  }

  #onRequest(request: Buffer, xidBytes: number): void {
    this.longestBytes = Math.max(this.longestBytes, request.length);
    const outer = request.readInt32BE(xidBytes);
    this.#add(`${outer}`);
    if (outer !== MULTI && outer !== MULTI_READ) return;
    // Each part begins with its type, whether it ends the list, and an error.
    for (let at = xidBytes + 4; request[at + 4] === 0;) {
      const inner = request.readInt32BE(at);
      this.#add(`${outer}/${inner}`);
      at += 9;
      const fields = FIELDS[inner];
      if (fields === undefined) return;
      for (const field of fields) {
        if (field === 'watch' && request[at] === 1) this.#add(`${outer}/watch`);
        at = endOf(field, request, at);
      }
    }
  }

  #add(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }
}

function endOf(field: Field, request: Buffer, start: number): number {
  if (typeof field === 'number') return start + field;
  if (field === 'watch') return start + 1;
  if (field === 'buffer') return start + 4 + Math.max(0, request.readInt32BE(start));
  let at = start + 4;
  for (let count = request.readInt32BE(start); count > 0; count -= 1) {
    at = endOf('buffer', request, endOf('buffer', request, at + 4));
  }
  return at;
}
