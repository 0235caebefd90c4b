import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { javaClasspath, SMALL_JVM } from '../../../compat/java-side.ts';
import { findJava } from '../../../support/apache-server.ts';
import { ChildHandle } from '../../../support/child-handle.ts';

/** The present server of a client, and what the client has noticed since the previous count. */
export type ClientCount = {
  /** As host:port. */
  readonly server: string;
  /** Curator's SUSPENDED events. */
  readonly disconnects: number;
  /** Curator's LOST events. */
  readonly lostSessions: number;
  readonly lostLatches: number;
  readonly failedWrites: number;
  /** Longest time from an attempt to write until the next acknowledged write. */
  readonly longestWaitMs: number;
};

/** Violations of the guarantees that hold on every server, whoever is disconnected. */
export type Audit = {
  /** Acknowledged writes that are not in the tree. */
  readonly missingWrites: readonly string[];
  /** Writes that are in the tree more than once, acknowledged or not. */
  readonly duplicatedWrites: readonly string[];
  /** How often a client got the lock while another held it. */
  readonly lockOverlaps: number;
  /** Caches that have not converged to the tree. */
  readonly staleCaches: number;
};

/**
 * A JVM with stock Curator clients (BusyClientsMain.java), as the test controls it. Await each call
 * before the next. The JVM limits all waits; after a failure it has exited.
 */
export class CuratorClients {
  readonly #child: ChildHandle;
  readonly #commands: Writable;
  readonly #replies: AsyncIterator<string>;
  readonly #closed: Promise<unknown>;

  /** @param commandFor the command that runs a program on the clients' machine */
  constructor(
    servers: string,
    commandFor: (program: string, args: readonly string[]) => readonly string[],
  ) {
    const [program = '', ...args] = commandFor(findJava() ?? 'java', [
      ...SMALL_JVM,
      // Otherwise each connection begins with a reverse lookup, and the machine has no name server.
      '-Dzookeeper.sasl.client=false',
      ...['-cp', javaClasspath(), 'okapi.BusyClientsMain', servers],
    ]);
    const child = spawn(program, args);
    this.#child = new ChildHandle(child);
    // The missing reply reports an exit, with the JVM's output.
    this.#commands = child.stdin.on('error', () => undefined);
    this.#replies = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    this.#closed = new Promise((resolve) => child.on('close', resolve));
  }

  /** Starts new clients, spread evenly over the servers. They work until `finish`. */
  open(load: { readonly count: number; readonly writeIntervalMs: number }): Promise<void> {
    return this.#ask(`open ${load.count} ${load.writeIntervalMs}`);
  }

  /** Resolves when each client has written again and leads its latch. */
  settle(): Promise<void> {
    return this.#ask('settle');
  }

  /** Returns the counts of all clients, always in the same order, and resets them. */
  count(): Promise<readonly ClientCount[]> {
    return this.#ask('count');
  }

  /** Returns the epoch of a recent write. */
  epoch(): Promise<number> {
    return this.#ask('epoch');
  }

  /** Adds a member with `reconfig`. */
  addMember(serverLine: string): Promise<void> {
    return this.#ask(`add ${serverLine}`);
  }

  /** Removes a member with `reconfig`. */
  removeMember(id: number): Promise<void> {
    return this.#ask(`remove ${id}`);
  }

  /** Closes the clients, after each has got the lock that it waits for. */
  finish(): Promise<Audit> {
    return this.#ask('finish');
  }

  end(): Promise<void> {
    return this.#child.end();
  }

  async #ask<Reply>(command: string): Promise<Reply> {
    this.#commands.write(`${command}\n`);
    const reply = await this.#replies.next();
    if (reply.done !== true) return JSON.parse(reply.value) as Reply;
    await this.#closed;
    const withoutReplies = this.#child.log.replace(/^(null|\d+|[[{].*)\n/gm, '');
    throw new Error(`the clients failed in '${command}':\n${withoutReplies.slice(-4000)}`);
  }
}
