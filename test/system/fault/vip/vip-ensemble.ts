import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { SMALL_JVM } from '../../../compat/java-side.ts';
import type { AddressNetwork } from './address-network.ts';
import { OKAPI, type VipPrograms } from './vip-programs.ts';

type ApacheClasses = { readonly java: string; readonly classpath: string };

/** Without a file, logback writes every detail. */
const LOGBACK = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="OUT"/></root>
</configuration>
`;

function apacheCommand({ java, classpath }: ApacheClasses, folder: string): readonly string[] {
  writeFileSync(`${folder}/logback.xml`, LOGBACK);
  const log = `-Dlogback.configurationFile=${folder}/logback.xml`;
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
  // With the logger of Debian's package, the log is on standard error.
  const merged = ['sh', '-c', 'exec "$@" 2>&1', 'sh'];
  return [...merged, java, ...SMALL_JVM, log, '-cp', classpath, main, `${folder}/zoo.cfg`];
}

/** A server on each of three machines, as `okapi vip witness --open` sets them up. */
export class VipEnsemble {
  readonly #network: AddressNetwork;
  readonly #programs: VipPrograms;
  readonly #machines: readonly string[];
  readonly #apache: ApacheClasses | null;
  readonly #servers = new Map<string, ChildProcess>();

  /**
   * @param machines the witness is the last one
   * @param apache classes of Apache ZooKeeper, whose servers run instead of Okapi's
   */
  constructor(
    network: AddressNetwork,
    programs: VipPrograms,
    machines: readonly string[],
    apache: ApacheClasses | null = null,
  ) {
    this.#apache = apache;
    this.#network = network;
    this.#programs = programs;
    this.#machines = machines;
  }

  /** Addresses of the servers, for clients. */
  get servers(): string {
    return this.#machines.map((machine) => `${this.#network.addressOf(machine)}:2181`).join();
  }

  async start(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => this.startServer(machine)));
  }

  /** Starts the server of a machine, and resolves when it serves. */
  async startServer(machine: string): Promise<void> {
    const hosts = this.#machines.map((it) => this.#network.addressOf(it));
    const only = this.#network.addressOf(machine);
    const commands = this.#network.run(
      machine,
      ...[...OKAPI, 'vip', 'witness', ...hosts, '--for', only, '--open'],
    );
    const [, config = ''] = /zoo\.cfg <<'END'\n([\s\S]*?)END/.exec(commands) ?? [];
    const [, id = ''] = /^echo (\d) > .*myid$/m.exec(commands) ?? [];
    const data = this.#programs.pathOf(`data-${machine}`);
    mkdirSync(data, { recursive: true });
    writeFileSync(`${data}/myid`, id);
    writeFileSync(`${data}/zoo.cfg`, config.replace(/^dataDir=.*/m, `dataDir=${data}`));
    const command =
      this.#apache === null
        ? [...OKAPI, 'server', `${data}/zoo.cfg`]
        : apacheCommand(this.#apache, data);
    const sign = this.#apache === null ? /serving clients/ : /Peer state changed: \w+ - broadcast/;
    const server = await this.#programs.start(machine, sign, command);
    this.#servers.set(machine, server);
  }

  async killServer(machine: string): Promise<void> {
    const server = this.#servers.get(machine)!;
    server.kill('SIGKILL');
    if (server.signalCode === null) await once(server, 'exit');
  }

  /** Returns the machine whose server leads. */
  leader(): string {
    const leader = this.#machines.find((machine) => {
      const status = [...OKAPI, 'status', `${this.#network.addressOf(machine)}:2181`];
      const command = ['sh', '-c', '"$@" || true', 'sh', ...status];
      return this.#network.run('client', ...command).includes('Mode: leader');
    });
    if (leader === undefined) throw new Error('no server leads');
    return leader;
  }
}
