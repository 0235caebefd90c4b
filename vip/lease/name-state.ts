import { parseObject } from './lease-record.ts';

/** Version of the nodes of `NamedLease`. A record without one is of an earlier release. */
export const LAYOUT_VERSION = 1;

/**
 * Content of the node through which machines with different passwords share the name of a lease.
 * Every client may write it, so it never decides for a machine that can read the common node.
 */
export type NameState = {
  /** `contested` if another router id waits for the retirement of the common node. */
  readonly phase: 'used' | 'contested' | 'retired';
  /** Of the last holder of the common node that has published one. */
  readonly routerId: number;
  /** Last epoch of the retired node; 0 before. */
  readonly epoch: number;
};

export function encodeNameState(state: NameState): Uint8Array {
  return Buffer.from(JSON.stringify({ version: LAYOUT_VERSION, ...state }));
}

/** Returns null if the data is unreadable, or of another version. */
export function decodeNameState(data: Uint8Array): NameState | null {
  const { version, phase, routerId, epoch } = parseObject(data) ?? {};
  const isValid =
    version === LAYOUT_VERSION &&
    (phase === 'used' || phase === 'contested' || phase === 'retired') &&
    typeof routerId === 'number' &&
    typeof epoch === 'number';
  return isValid ? { phase, routerId, epoch } : null;
}
