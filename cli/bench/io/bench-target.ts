import { randomBytes } from 'node:crypto';
import { connect as connectSocket, isIP } from 'node:net';
import { openLogin } from '../../../client/io/open-login.ts';
import { socketsOf } from '../../../client/io/tls-sockets.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { loginHostOf } from '../../../client/session/sasl-dialer.ts';
import { isZkError } from '../../../client/zk-error.ts';
import { examineMember, type MemberAnswer } from '../../../health/member-answer.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { equalInt64, INT64_ZERO } from '../../../protocol/int64.ts';
import { FEATURE_FLAGS_PATH } from '../../../protocol/keeper.ts';
import { ApiError } from '../../../subtree/api/api-error.ts';
import { nearestAcl } from '../../../subtree/write/inherited-acl.ts';
import { CommandError } from '../../command/exit.ts';
import { ClientTree } from '../../connect/client-tree.ts';
import { openSession } from '../../connect/io/open-session.ts';
import type { Login } from '../../connect/login/login.ts';
import { nullIf } from '../../connect/null-if.ts';
import type { ServerAccess } from '../../connect/tls/io/server-access.ts';
import { ask } from '../../connect/words/io/status-client.ts';
import { findServerProcess, type ServerProcess } from '../../io/server-process.ts';
import {
  CREATED,
  GROUP_SIZE,
  groupName,
  KEY_COUNT,
  KEYS,
  NAME_COUNT,
  NAMES,
  numberName,
  TABLE_COUNT,
  TABLES,
} from '../bench-paths.ts';
import type { BenchPlan, BenchServer } from '../bench-plan.ts';
import { createParent, createRoot, deleteTree, findRootChildren } from '../bench-tree.ts';
import type { BenchCase } from '../cases.ts';
import { findOtherUse } from '../guards.ts';
import { hasInsertFlags, tableOps, tablePath } from '../insert-source.ts';
import type { LoadAddress } from './load-connection.ts';

const ASK_TIMEOUT_MS = 3000;
const REQUEST_TIMEOUT_MS = 60_000;
/** Time for a server that closed the connection to accept another one, before znodes are left. */
const RECONNECT_MS = 5000;
/** Names of all znodes that a case can create have room in a reply. */
const MAX_REPLY_BYTES = 64 << 20;

/** How the command connects, and logs in. */
export type BenchAccess = ServerAccess & { readonly login: Login };

/** Asks a server for its state, before this command connects to it as a client. */
export function askMember(
  { endpoint }: BenchServer,
  { sockets }: ServerAccess,
): Promise<MemberAnswer> {
  const options = { timeoutMs: ASK_TIMEOUT_MS, sockets };
  return examineMember((word) => ask(endpoint, word, options));
}

/** A server with the znodes of this run. */
export class BenchTarget {
  readonly server: BenchServer;
  /** Address without a name that would have to be looked up for each connection. */
  readonly address: LoadAddress;
  /** Path of the run's own znode, as the server uses it. */
  readonly root: string;
  readonly process: ServerProcess;
  readonly #access: BenchAccess;
  readonly #closed = new AbortController();
  readonly #client: OkapiClient;
  /** The same path below the chroot. */
  readonly #path: string;
  /** ACL of the znodes with data, and of the others. `prepare` sets both. */
  dataAcl: readonly ACL[] = [];
  #acl: readonly ACL[] = [];

  private constructor(
    server: BenchServer,
    address: LoadAddress,
    access: BenchAccess,
    client: OkapiClient,
  ) {
    this.server = server;
    const { sasl, identity } = access.login;
    const host = loginHostOf(server.endpoint);
    const login = sasl && openLogin(sasl, () => [host], this.#closed.signal);
    // A ticket is for the name of the server, not for its address.
    this.address = { ...address, identity, beginSasl: login && (async () => login.begin(host)) };
    this.process = findServerProcess(address, server.pid);
    this.#access = access;
    this.#client = client;
    this.#path = `/okapi-bench-${randomBytes(4).toString('hex')}`;
    this.root = server.chroot + this.#path;
  }

  /** @throws CommandError if the server cannot be reached */
  static async connect(server: BenchServer, access: BenchAccess): Promise<BenchTarget> {
    const address = await resolvedAddress(server, access);
    const client = await openClient(server, server.chroot, access);
    const root = await client.exists('/').catch(async (error: unknown) => {
      await client.close();
      throw error;
    });
    if (root !== null) return new BenchTarget(server, address, access, client);
    await client.close();
    throw new CommandError(
      `${server.chroot} does not exist on ${server.address}; create it first, or omit it`,
    );
  }

  /** Returns the reasons for which the load could disturb others, see `findOtherUse`. */
  async findOtherUse(member: MemberAnswer): Promise<readonly string[]> {
    return findOtherUse(member, await this.#withoutChroot(findRootChildren));
  }

  /** Resolves with whether the server announces the requests of Keeper that an insert uses. */
  async hasKeeperRequests(): Promise<boolean> {
    const flags = await this.#withoutChroot((it) => it.getData(FEATURE_FLAGS_PATH)).catch(
      nullIf(ErrorCode.NONODE, ErrorCode.NOAUTH),
    );
    // Flags that a client has stored say nothing about the server.
    return flags !== null && equalInt64(flags.stat.czxid, INT64_ZERO) && hasInsertFlags(flags.data);
  }

  /** Deletes what interrupted runs have left, and creates what all cases need. */
  async prepare({ dataBytes, acl }: BenchPlan, onLeftover: (path: string) => void): Promise<void> {
    const { leftovers } = await findRootChildren(this.#client);
    for (const name of leftovers) {
      onLeftover(`${this.server.chroot}/${name}`);
      await deleteTree(this.#client, `/${name}`);
    }
    this.#acl = await nearestAcl(ClientTree.of(this.#client), this.#path).catch(
      (error: unknown) => {
        if (acl !== null && error instanceof ApiError) return acl;
        throw error;
      },
    );
    this.dataAcl = acl ?? this.#acl;
    const data = Buffer.alloc(dataBytes, 'x');
    try {
      await createRoot(this.#client, this.#path, this.#acl);
      await this.#createParent(KEYS, numbers(KEY_COUNT), data, this.dataAcl);
    } catch (error) {
      if (!isZkError(error, ErrorCode.INVALIDACL)) throw error;
      throw new CommandError(
        `${this.server.address} rejects --acl: a scheme or an id is invalid, or auth lacks a login; correct it, or add --auth`,
      );
    }
  }

  /** Creates the znodes that a round of a case needs. */
  async prepareCase(benchCase: BenchCase, znodeCount: number): Promise<void> {
    if (benchCase.kind !== 'requests') return;
    const operations = benchCase.groups.map(({ operation }) => operation);
    if (operations.includes('getChildren')) {
      await this.#createParent(NAMES, numbers(NAME_COUNT));
    }
    if (operations.includes('create')) await this.#createParent(CREATED, []);
    if (operations.includes('insert')) {
      await this.#createParent(TABLES, []);
      for (let table = 0; table < TABLE_COUNT; table++) {
        await this.#client.multi(tableOps(tablePath(this.#path, table), this.#acl));
      }
    }
    if (operations.includes('createMany')) {
      const groupCount = Math.ceil(znodeCount / GROUP_SIZE);
      const groups = Array.from({ length: groupCount }, (_, group) => groupName(group));
      await this.#createParent(CREATED, groups);
    }
  }

  /** Deletes what `prepareCase` and the case have created. */
  async cleanUpCase(): Promise<void> {
    await this.#whenConnected();
    for (const name of [NAMES, CREATED, TABLES])
      await deleteTree(this.#client, `${this.#path}/${name}`);
  }

  /** Deletes all znodes of this run, and closes the session. */
  async close(): Promise<void> {
    try {
      await this.#whenConnected();
      await deleteTree(this.#client, this.#path);
    } finally {
      this.#closed.abort();
      await this.#client.close();
    }
  }

  /** @throws CommandError if the server accepts no connection any more */
  async #whenConnected(): Promise<void> {
    const client = this.#client;
    const signal = AbortSignal.timeout(RECONNECT_MS);
    await client.whenConnected({ signal }).catch((error: unknown) => {
      throw signal.aborted
        ? new CommandError(client.lastFailure ?? 'there is no connection')
        : error;
    });
  }

  async #withoutChroot<T>(read: (client: OkapiClient) => Promise<T>): Promise<T> {
    if (this.server.chroot === '') return read(this.#client);
    const client = await openClient(this.server, '', this.#access);
    try {
      return await read(client);
    } finally {
      await client.close();
    }
  }

  async #createParent(
    name: string,
    names: readonly string[],
    data: Buffer | null = null,
    acl = this.#acl,
  ): Promise<void> {
    const parent = { path: `${this.#path}/${name}`, acl: this.#acl };
    await createParent(this.#client, parent, { names, data, acl });
  }
}

function openClient(
  { address }: BenchServer,
  chroot: string,
  { tls, login }: BenchAccess,
): Promise<OkapiClient> {
  const limits = { requestTimeoutMs: REQUEST_TIMEOUT_MS, maxFrameBytes: MAX_REPLY_BYTES };
  return openSession({ servers: address + chroot, tls, ...limits }, login);
}

/** Resolves with the address that a connection to this host and port really uses. */
function resolvedAddress(
  { endpoint, address }: BenchServer,
  { tls }: ServerAccess,
): Promise<LoadAddress> {
  const { host } = endpoint;
  // The certificate contains the name, not the address.
  const isNamed = tls !== false && isIP(host) === 0;
  const sockets = socketsOf(isNamed ? { servername: host, ...tls } : tls);
  return new Promise((resolve, reject) => {
    const socket = connectSocket(endpoint.port, endpoint.address ?? host, () => {
      const { remoteAddress, remotePort } = socket;
      socket.destroy();
      resolve({ host: remoteAddress ?? host, port: remotePort ?? endpoint.port, sockets });
    });
    socket.on('error', (error: NodeJS.ErrnoException) => {
      reject(new CommandError(`cannot connect to ${address}: ${error.message || error.code}`));
    });
  });
}

function numbers(count: number): readonly string[] {
  return Array.from({ length: count }, (_, number) => numberName(number));
}
