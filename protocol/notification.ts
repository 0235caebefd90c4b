import type { Int64 } from 'jute-ts';
import { readLong, writeLong } from './int64.ts';

/** State of a server in its notifications; the number on the wire. */
export const PEER_STATE_CODES = { LOOKING: 0, FOLLOWING: 1, LEADING: 2, OBSERVING: 3 } as const;
export type PeerState = keyof typeof PEER_STATE_CODES;

/** Current form, which Apache ZooKeeper sends since 3.5. */
export const NOTIFICATION_VERSION = 2;

/**
 * Replaces leader, zxid and peerEpoch if the sender proposes no leader because it has no vote.
 * Long.MIN_VALUE.
 */
export const NO_PROPOSAL: Int64 = { hi: -0x8000_0000, lo: 0 };

/**
 * Message on the election port: the vote of the sender, and its state.
 *
 *   notification = int state, long leader, long zxid, long electionEpoch      28 bytes: before 3.4
 *                  [long peerEpoch, int ignored                               40 bytes: version 0, 3.4
 *                  | long peerEpoch, int version, [int length, config]]       the config from version 2 on
 */
export type Notification = {
  readonly state: PeerState;
  /** Id of the proposed leader; `NO_PROPOSAL` from a server without a vote. */
  readonly leader: Int64;
  /** Last zxid that the proposed leader has logged. */
  readonly zxid: Int64;
  /** Round of the election, the logical clock of the sender. */
  readonly electionEpoch: Int64;
  /** currentEpoch of the proposed leader. Before 3.4 it was not sent, and follows from the zxid. */
  readonly peerEpoch: Int64;
  /** 0 for the two old forms. */
  readonly version: number;
  /**
   * Quorum configuration of the sender in Apache's text form; null if the form does not contain it.
   */
  readonly config: string | null;
  /**
   * What an Okapi member tells of its history; null from others. It is a comment at the end of the
   * configuration, which Apache's servers read as Java properties.
   */
  readonly lineage: string | null;
};

/** Notification to send, always in the current form. */
export type OutgoingNotification = Omit<Notification, 'version' | 'config'> & {
  readonly config: string;
};

const OLDEST_BYTES = 28;
const VERSION_0_BYTES = 40;
const CONFIG_OFFSET = 44;
/** Versions below this one have no config. */
const FIRST_VERSION_WITH_CONFIG = 2;

const LINEAGE_PREFIX = '\n# okapi ';

const PEER_STATES: readonly PeerState[] = ['LOOKING', 'FOLLOWING', 'LEADING', 'OBSERVING'];

/**
 * Decodes a frame of the election port in any of its forms. Undefined for frames that Apache's
 * server ignores, too: less than 28 bytes, an incomplete form, an unknown state. Bytes after the
 * last field are ignored.
 */
export function decodeNotification(body: Buffer): Notification | undefined {
  if (body.length < OLDEST_BYTES) return undefined;
  const state = PEER_STATES[body.readInt32BE(0)];
  if (state === undefined) return undefined;
  const zxid = readLong(body, 12);
  const start = { state, leader: readLong(body, 4), zxid, electionEpoch: readLong(body, 20) };
  if (body.length === OLDEST_BYTES) {
    return { ...start, peerEpoch: { hi: zxid.hi >> 31, lo: zxid.hi }, version: 0, ...NO_TEXT };
  }
  if (body.length < VERSION_0_BYTES) return undefined;
  const peerEpoch = readLong(body, OLDEST_BYTES);
  // ZOOKEEPER-1732: senders of the 40-byte form left random bytes in the place of the version.
  if (body.length === VERSION_0_BYTES) return { ...start, peerEpoch, version: 0, ...NO_TEXT };
  const version = body.readInt32BE(36);
  if (version < FIRST_VERSION_WITH_CONFIG) return { ...start, peerEpoch, version, ...NO_TEXT };
  if (body.length < CONFIG_OFFSET) return undefined;
  const configBytes = body.readInt32BE(VERSION_0_BYTES);
  if (configBytes < 0 || configBytes > body.length - CONFIG_OFFSET) return undefined;
  const text = body.toString('utf8', CONFIG_OFFSET, CONFIG_OFFSET + configBytes);
  return { ...start, peerEpoch, version, ...splitText(text) };
}

const NO_TEXT = { config: null, lineage: null } as const;

function splitText(text: string): Pick<Notification, 'config' | 'lineage'> {
  const at = text.lastIndexOf(LINEAGE_PREFIX);
  if (at < 0) return { config: text, lineage: null };
  return { config: text.slice(0, at), lineage: text.slice(at + LINEAGE_PREFIX.length) };
}

/** Encodes a frame in the current form. */
export function encodeNotification(notification: OutgoingNotification): Buffer {
  const { config, lineage } = notification;
  const text = lineage === null ? config : `${config}${LINEAGE_PREFIX}${lineage}`;
  const configBytes = Buffer.byteLength(text);
  const body = Buffer.allocUnsafe(CONFIG_OFFSET + configBytes);
  body.writeInt32BE(PEER_STATE_CODES[notification.state], 0);
  writeLong(body, 4, notification.leader);
  writeLong(body, 12, notification.zxid);
  writeLong(body, 20, notification.electionEpoch);
  writeLong(body, 28, notification.peerEpoch);
  body.writeInt32BE(NOTIFICATION_VERSION, 36);
  body.writeInt32BE(configBytes, VERSION_0_BYTES);
  body.write(text, CONFIG_OFFSET);
  return body;
}
