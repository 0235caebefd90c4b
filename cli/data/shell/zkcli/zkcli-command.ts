import type { NodeStat } from '../../../../client/node-stat.ts';
import type { OkapiClient } from '../../../../client/okapi-client.ts';
import type { WatchListener } from '../../../../client/watch.ts';
import { int64ToHex } from '../../../../protocol/int64.ts';
import type { OptionSet, ParsedLine } from './syntax.ts';

/** A command of zkCli that works on a session. */
export type ZkCliCommand = OptionSet & {
  readonly name: string;
  /** What follows the name in zkCli's list of commands. */
  readonly usage: string;
  /** Lines about the options, which follow the usage if an operand is missing. */
  readonly optionHelp?: readonly string[];
  /** Number of operands below which the usage is the error. Default: 1 with a path, else 0. */
  readonly minOperands?: number;
  /** Whether the first operand is the path of a znode; default true. */
  readonly hasPath?: boolean;
  /** @throws ZkCliError; ZkError */
  run(line: ParsedLine, ports: ZkCliPorts): Promise<void>;
};

/** What a command of zkCli can reach. */
export type ZkCliPorts = {
  /** Prints a line on standard output. */
  out(text: string): void;
  /** Prints a line on standard error. */
  error(text: string): void;
  /** Resolves when more output can follow. */
  drained(): Promise<void>;
  /**
   * Resolves with the connected client for a request on `path`. Loops call it for each step, so
   * that they end at Ctrl-C.
   *
   * @throws ZkCliError if the path is invalid; ZkError if no server accepts the session
   */
  client(path: string | null): Promise<OkapiClient>;
  /** Prints the events of watches. */
  readonly watcher: WatchListener;
  /** Formats milliseconds since 1970 as `java.util.Date` does. */
  formatDate(ms: number): string;
  /** Returns the text of a small file; null if it does not exist. */
  readText(path: string): Promise<string | null>;
  /** What lasts from one command to the next. */
  readonly memory: {
    /** zkCli's `addWatch` keeps the last mode as its default. */
    isWatchRecursive: boolean;
    hasCreatedEphemeral: boolean;
  };
};

/** Returns the error message for missing operands. */
export function usageText({ name, usage, optionHelp }: ZkCliCommand): string {
  return [`${name} ${usage}`, ...(optionHelp === undefined ? [] : [...optionHelp, ''])].join('\n');
}

/** Prints the eleven lines of a Stat. */
export function printStat(stat: NodeStat, { out, formatDate }: ZkCliPorts): void {
  out(`cZxid = 0x${int64ToHex(stat.czxid)}`);
  out(`ctime = ${formatDate(stat.ctimeMs)}`);
  out(`mZxid = 0x${int64ToHex(stat.mzxid)}`);
  out(`mtime = ${formatDate(stat.mtimeMs)}`);
  out(`pZxid = 0x${int64ToHex(stat.pzxid)}`);
  out(`cversion = ${stat.cversion}`);
  out(`dataVersion = ${stat.version}`);
  out(`aclVersion = ${stat.aversion}`);
  out(`ephemeralOwner = 0x${int64ToHex(stat.ephemeralOwner)}`);
  out(`dataLength = ${stat.dataLength}`);
  out(`numChildren = ${stat.numChildren}`);
}

/** Returns data as a buffer; null data is the word `null`. */
export function dataOrNull(data: Uint8Array | null): Buffer {
  return data === null ? Buffer.from('null') : Buffer.from(data);
}
