import { parseObject } from './lease-record.ts';

const FORMAT_VERSION = 1;

/** Content of the node of a `Heartbeat`. */
export type HeartbeatNode = {
  /** The `Heartbeat` that writes the beats. No two have the same, even in one agent. */
  readonly owner: string;
  /** Grows each time that an agent begins to write beats. It never returns to an earlier value. */
  readonly term: number;
  /** Whether another machine has revoked the term, after a lease time and a guard without a beat. */
  readonly isRevoked: boolean;
};

/** Content of a new node. No record names its term. */
export const NO_HEARTBEAT: HeartbeatNode = { owner: '', term: 0, isRevoked: false };

export function encodeHeartbeat(node: HeartbeatNode): Uint8Array {
  return Buffer.from(JSON.stringify({ version: FORMAT_VERSION, ...node }));
}

/** Returns `NO_HEARTBEAT` if the data is unreadable, or of another version. */
export function decodeHeartbeat(data: Uint8Array): HeartbeatNode {
  const { version, owner, term, isRevoked } = parseObject(data) ?? {};
  const isValid =
    version === FORMAT_VERSION &&
    typeof owner === 'string' &&
    typeof term === 'number' &&
    typeof isRevoked === 'boolean';
  return isValid ? { owner, term, isRevoked } : NO_HEARTBEAT;
}
