/** What a workload gets, and what all workloads share. */
import { setTimeout as delay } from 'node:timers/promises';
import { ErrorCode, isZkError, type OkapiClient } from '../../../client/index.ts';
import type { Random } from '../../support/random.ts';
import type { Catalog } from './catalog.ts';
import { type ClientTls, HOST, type Target } from './raw-connection.ts';

export type Tally = {
  /** Replies and events that were checked. */
  replies: number;
  /** Completed units of work, such as a lock that was held. They show progress. */
  rounds: number;
};

/** Where the members are. */
export type Addresses = {
  readonly ports: readonly { readonly client: number; readonly secure: number }[];
  readonly tls: ClientTls;
};

export type Stage = {
  readonly seed: number;
  readonly load: number;
  readonly catalog: Catalog;
  readonly addresses: Addresses;
  readonly random: Random;
  readonly tally: Tally;
  /** Aborts when the workload is to finish its round, make its last checks, and return. */
  readonly stopping: AbortSignal;
  /** Returns a client that outlives its sessions. The fixture closes it. */
  openClient(): OkapiClient;
};

/** Runs until `stage.stopping` aborts. It rejects when a check fails. */
export type Workload = (stage: Stage) => Promise<void>;

/** Far below the time in which a workload must make progress, whatever the load is. */
export const LONGEST_PAUSE_MS = 10_000;

/** Repeats a round until the workload is stopped, with pauses of `pauseMs` on average. */
export async function repeat(
  stage: Stage,
  pauseMs: number,
  round: () => Promise<void>,
): Promise<void> {
  const { stopping, random, load } = stage;
  while (!stopping.aborted) {
    await round();
    await pause(random.fraction() * Math.min((2 * pauseMs) / load, LONGEST_PAUSE_MS), stopping);
  }
}

/** Resolves after a time, or when the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await delay(ms, undefined, { signal }).catch((error) => {
    if (!signal.aborted) throw error;
  });
}

/** Runs `count` actors at once. */
export async function actors(count: number, act: (index: number) => Promise<void>): Promise<void> {
  await Promise.all(Array.from({ length: count }, (_, index) => act(index)));
}

/** Whether a request has failed by the loss of its connection or session, as any request may. */
export function isLoss(error: unknown): boolean {
  const { CONNECTIONLOSS, SESSIONEXPIRED, SESSIONMOVED } = ErrorCode;
  return [CONNECTIONLOSS, SESSIONEXPIRED, SESSIONMOVED].some((code) => isZkError(error, code));
}

/**
 * Repeats a request until it has a reply. Resolves with null if a repetition fails with `doneCode`,
 * which shows that an earlier attempt was executed.
 */
export async function insist<T>(
  client: OkapiClient,
  request: () => Promise<T>,
  doneCode?: number,
): Promise<T | null> {
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      return await request();
    } catch (error) {
      if (isRepeated && doneCode !== undefined && isZkError(error, doneCode)) return null;
      if (!isLoss(error) || client.hasEnded) throw error;
      await delay(20);
    }
  }
}

/** Repeats a read until it has a reply. */
export async function read<T>(client: OkapiClient, request: () => Promise<T>): Promise<T> {
  return (await insist(client, request)) as T;
}

/** Returns a port of a member, for a client at the address `from`. */
export function targetOf(
  { ports, tls }: Addresses,
  options: { readonly index: number; readonly isSecure: boolean; readonly from?: string },
): Target {
  const { client, secure } = ports[options.index % ports.length]!;
  const from = options.from ?? HOST;
  return options.isSecure ? { port: secure, tls, from } : { port: client, from };
}
