import type { WatchListener } from '../../../../client/watch.ts';
import { isZkError } from '../../../../client/zk-error.ts';
import { ErrorCode } from '../../../../protocol/error-code.ts';
import type { ShellSession } from '../shell-session.ts';
import { CONFIG_COMMANDS } from './config-commands.ts';
import { QUOTA_COMMANDS } from './quota-commands.ts';
import { READ_COMMANDS } from './read-commands.ts';
import { type ParsedLine, parseOptions, pathProblem } from './syntax.ts';
import { WRITE_COMMANDS } from './write-commands.ts';
import { usageText, type ZkCliCommand, type ZkCliPorts } from './zkcli-command.ts';
import { failureText, ZkCliError } from './zkcli-error.ts';

/** The commands of zkCli that send requests, by name. */
export const ZKCLI_COMMANDS: ReadonlyMap<string, ZkCliCommand> = new Map(
  [...READ_COMMANDS, ...WRITE_COMMANDS, ...QUOTA_COMMANDS, ...CONFIG_COMMANDS].map((it) => [
    it.name,
    it,
  ]),
);

/** All commands of zkCli with their usage, sorted. */
export const ZKCLI_USAGES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    ...Object.fromEntries(Array.from(ZKCLI_COMMANDS.values(), (it) => [it.name, it.usage])),
    addauth: 'scheme auth',
    close: '',
    connect: 'host:port',
    exit: '',
    history: '',
    printwatches: 'on|off',
    quit: '',
    redo: 'cmdno',
    version: '',
  }).sort(([a], [b]) => (a < b ? -1 : 1)),
);

const NOT_FOUND_EXIT_CODE = 127;

/** Names of the states in Apache's `WatchedEvent`. */
const KEEPER_STATES: Readonly<Record<string, string>> = {
  connected: 'SyncConnected',
  connectedReadOnly: 'ConnectedReadOnly',
  disconnected: 'Disconnected',
  expired: 'Expired',
  authFailed: 'AuthFailed',
  closed: 'Closed',
};

export type ZkCliHost = Pick<
  ZkCliPorts,
  'out' | 'error' | 'drained' | 'formatDate' | 'readText'
> & {
  /** Prints lines that belong to no command. */
  announce(text: string): void;
  /** What `version` prints after its label. */
  version(): string;
};

/** Runs commands of zkCli 3.10 in a session, with zkCli's output. The caller keeps the history. */
export class ZkCli {
  readonly #session: ShellSession;
  readonly #host: ZkCliHost;
  readonly #memory = { isWatchRecursive: true, hasCreatedEphemeral: false };
  #printsWatches = true;

  constructor(session: ShellSession, host: ZkCliHost) {
    this.#session = session;
    this.#host = host;
  }

  /** Whether `create -e` has succeeded. */
  get hasCreatedEphemeral(): boolean {
    return this.#memory.hasCreatedEphemeral;
  }

  /** Prints a WATCHER message about a state of `OkapiClient`. */
  printState(state: string): void {
    this.#printEvent(`state:${KEEPER_STATES[state]} type:None path:null zxid: -1`);
  }

  /**
   * Runs a command other than `history`, `redo`, `quit` and `exit`.
   *
   * @param adapt changes the operands of a command, as for a working directory
   * @param signal ends the command before its next request
   * @throws ZkCliError; the reason of the signal
   */
  async run(
    [name = '', ...words]: readonly string[],
    adapt: (line: ParsedLine, command: ZkCliCommand) => ParsedLine,
    signal: AbortSignal,
  ): Promise<void> {
    const { out } = this.#host;
    if (!ZKCLI_USAGES.has(name)) throw this.#notFound(name);
    if (name === 'connect') await this.#session.connect(words[0] ?? this.#session.servers);
    if (name === 'printwatches') {
      if (words.length > 0) this.#printsWatches = words[0] === 'on';
      else out(`printwatches is ${this.#printsWatches ? 'on' : 'off'}`);
    }
    if (!this.#session.isAlive) return out('Not connected');
    if (name === 'close') return this.#session.close();
    if (name === 'version') {
      if (parseOptions(words, {}).operands.length > 0) throw new ZkCliError('version ');
      return out(`ZooKeeper CLI version: ${this.#host.version()}`);
    }
    if (name === 'addauth') {
      const [scheme, id = ''] = parseOptions(words, {}).operands;
      if (scheme === undefined) throw new ZkCliError('addauth scheme auth');
      return this.#session.addAuth({ scheme, id });
    }
    const command = ZKCLI_COMMANDS.get(name);
    if (command === undefined) return;
    const line = adapt(parseOptions(name === 'whoami' ? [] : words, command), command);
    const { hasPath = true, minOperands = hasPath ? 1 : 0 } = command;
    if (line.operands.length < minOperands) throw new ZkCliError(usageText(command));
    try {
      await command.run(line, this.#ports(signal));
    } catch (error) {
      if (!isZkError(error)) throw error;
      // Apache's client has no limit for a request: it reports the loss of the silent connection.
      const code = error.code === ErrorCode.REQUESTTIMEOUT ? ErrorCode.CONNECTIONLOSS : error.code;
      throw new ZkCliError(failureText({ code, path: error.path }), { code, cause: error });
    }
  }

  #ports(signal: AbortSignal): ZkCliPorts {
    const client: ZkCliPorts['client'] = async (path) => {
      const problem = path === null ? null : pathProblem(path);
      if (problem !== null) throw new ZkCliError(problem);
      const connected = await this.#session.connected(path);
      signal.throwIfAborted();
      return connected;
    };
    return { ...this.#host, client, watcher: this.#watcher, memory: this.#memory };
  }

  readonly #watcher: WatchListener = ({ type, path, zxid }) => {
    const decimal = (BigInt(zxid.hi) << 32n) + BigInt(zxid.lo >>> 0);
    this.#printEvent(`state:SyncConnected type:${type} path:${path} zxid: ${decimal}`);
  };

  #printEvent(text: string): void {
    if (this.#printsWatches) this.#host.announce(`\nWATCHER::\n\nWatchedEvent ${text}`);
  }

  #notFound(name: string): ZkCliError {
    const { error } = this.#host;
    error('ZooKeeper -server host:port -client-configuration properties-file cmd args');
    for (const [each, usage] of ZKCLI_USAGES) error(`\t${each} ${usage}`);
    return new ZkCliError(`Command not found: Command not found ${name}`, {
      exitCode: NOT_FOUND_EXIT_CODE,
    });
  }
}
