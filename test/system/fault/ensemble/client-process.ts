/**
 * A process of clients on a machine of the test: `client-process.js <ClientOptions as JSON>`. A
 * message stops it.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { connect } from '../../../../client/io/connect.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { CreateMode } from '../../../../protocol/create-mode.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import { equalInt64 } from '../../../../protocol/int64.ts';
import { Random } from '../../../support/random.ts';
import {
  type ClientCommand,
  type ClientMessage,
  type ClientOptions,
  type ClientReport,
  PATHS,
  type Workload,
} from './client-report.ts';
import { LockClient } from './lock-client.ts';
import { RegisterClient, type RegisterOperation, sharedClockMs } from './register-client.ts';

interface Actor {
  /** Runs one operation. Resolves with false if the session has ended. */
  act(): Promise<boolean>;
}

class Session {
  readonly #client: OkapiClient;
  readonly #name: string;

  static async open(name: string, options: ClientOptions): Promise<Session> {
    const { servers, sessionTimeoutMs } = options;
    const client = await connect({ servers, sessionTimeoutMs, reconnectMaxMs: 500 });
    await client.create(`${PATHS.alive}/${name}`, null, { mode: CreateMode.EPHEMERAL });
    return new Session(name, client);
  }

  private constructor(name: string, client: OkapiClient) {
    this.#client = client;
    this.#name = name;
  }

  get client(): OkapiClient {
    return this.#client;
  }

  get name(): string {
    return this.#name;
  }

  /** Returns whether the session and its ephemeral node exist. */
  async isAlive(): Promise<boolean> {
    const { state, session } = this.#client;
    if (state === 'expired' || session === null) return false;
    const stat = await this.#client.exists(`${PATHS.alive}/${this.#name}`, { retry: true });
    return stat !== null && equalInt64(stat.ephemeralOwner, session.id);
  }
}

/** Creates the common nodes, unless another process has created them. */
async function prepare({ servers }: ClientOptions): Promise<void> {
  const client = await connect(servers);
  const { registers, alive, lock, guarded } = PATHS;
  for (const path of [...registers, alive, lock, guarded]) {
    if ((await client.exists(path)) === null) await client.create(path);
  }
  await client.close();
}

/** Returns the registers as each server shows them at the end. */
async function readEverywhere({
  servers: all,
  lastServers: servers = all,
}: ClientOptions): Promise<RegisterOperation[]> {
  const operations: RegisterOperation[] = [];
  for (const server of servers.split(',')) {
    const client = await connect({ servers: server, retryPolicy: true });
    for (const path of PATHS.registers) {
      const invokedMs = sharedClockMs();
      await client.sync(path);
      const { data, stat } = await client.getData(path);
      const value = Buffer.from(data ?? []).toString();
      const step = { kind: 'read', value, version: stat.version } as const;
      const completedMs = sharedClockMs();
      operations.push({ client: `reader of ${server}`, path, invokedMs, completedMs, step });
    }
    await client.close();
  }
  return operations;
}

/** Resolves when all ephemeral nodes belong to this process. */
async function whenAlone(session: Session, name: string): Promise<void> {
  for (;;) {
    let onChange = (): void => {};
    const change = new Promise<void>((resolve) => {
      onChange = resolve;
    });
    try {
      await session.client.sync(PATHS.alive);
      const names = await session.client.getChildren(PATHS.alive, { watch: () => onChange() });
      if (names.every((it) => it.startsWith(name))) return;
      await change;
    } catch (error) {
      if (!isZkError(error, ErrorCode.CONNECTIONLOSS)) throw error;
    }
  }
}

async function main(options: ClientOptions): Promise<void> {
  await prepare(options);
  const random = new Random(options.seed);
  const { registerClients, lockClients, maxRestMs } = options;
  const sessions = await Promise.all(
    Array.from({ length: registerClients + lockClients }, (_, i) =>
      Session.open(`${options.name}${i}`, options),
    ),
  );
  const registers: RegisterClient[] = [];
  const locks: LockClient[] = [];
  for (const [index, { client, name }] of sessions.entries()) {
    if (index >= registerClients) locks.push(new LockClient(client, PATHS));
    else {
      const facts = { name, paths: PATHS.registers, random: random.fork() };
      registers.push(new RegisterClient(client, facts, options.apacheServers));
    }
  }
  const stop = new AbortController();
  let awaited: Workload | null = null;
  const reportIfExceeded = (): void => {
    if (awaited === null) return;
    const operations = registers.reduce((sum, it) => sum + it.operations.length, 0);
    const guardedWrites = locks.reduce((sum, it) => sum + it.writes.length, 0);
    if (operations <= awaited.operations || guardedWrites <= awaited.guardedWrites) return;
    awaited = null;
    send({ kind: 'exceeded' });
  };
  process.on('message', (command: ClientCommand) => {
    if (command === 'stop') stop.abort();
    else if (command === 'wait until alone') {
      void whenAlone(sessions[0]!, options.name).then(() => send({ kind: 'alone' }));
    } else {
      awaited = command;
      reportIfExceeded();
    }
  });
  const run = async (actor: Actor, chance: Random): Promise<void> => {
    while (!stop.signal.aborted && (await actor.act())) {
      reportIfExceeded();
      await delay(chance.below(maxRestMs + 1));
    }
  };
  send({ kind: 'ready' });
  await Promise.all([...registers, ...locks].map((actor) => run(actor, random.fork())));
  const lost: string[] = [];
  for (const session of sessions) {
    if (!(await session.isAlive())) lost.push(session.name);
  }
  await Promise.all(sessions.map(({ client }) => client.close()));
  const report: ClientReport = {
    operations: [
      ...registers.flatMap(({ operations }) => operations),
      ...(await readEverywhere(options)),
    ],
    observations: registers.flatMap(({ observations }) => observations),
    guardedWrites: locks.flatMap(({ writes }) => writes),
    lost,
  };
  // The test disconnects when it has the report. Then nothing keeps this process alive.
  send({ kind: 'report', report });
}

function send(message: ClientMessage): void {
  process.send?.(message);
}

await main(JSON.parse(process.argv[2] ?? '') as ClientOptions);
