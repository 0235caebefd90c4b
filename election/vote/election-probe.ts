import { encodeInitialMessage } from '../../protocol/election-handshake.ts';
import { FrameReader } from '../../protocol/framing.ts';
import { INT64_ZERO } from '../../protocol/int64.ts';
import {
  decodeNotification,
  encodeNotification,
  NO_PROPOSAL,
  type Notification,
} from '../../protocol/notification.ts';
import { serverIdToInt64, toServerId } from '../membership/server-id.ts';
import type { Clock, Network, PeerEndpoint } from '../ports.ts';
import { MAX_ELECTION_FRAME_BYTES, toFrame } from './connection-manager.ts';

/** Smallest sid of a probe. The sid of a server has at most 15 digits. */
export const FIRST_PROBE_ID = 1e15;

/** Interval at which the question is repeated: Apache's server drops it if its queue is full. */
const REPEAT_MS = 500;
/** Length of the form of a notification that has no configuration. */
const SHORT_FORM_BYTES = 40;

/** What an election port has replied. */
export type ElectionProbeResult =
  | { readonly kind: 'answered'; readonly notification: Notification }
  /** The connection was opened, and no notification was received. */
  | { readonly kind: 'silent'; readonly reason: string }
  | { readonly kind: 'unreachable'; readonly reason: string };

export type ProbeOptions = {
  readonly endpoint: PeerEndpoint;
  /** Time limit for the connection, and again for the reply, in ms. */
  readonly timeoutMs: number;
  /**
   * A random integer below 2^52, which selects the sid. To a sid that it knows, Apache's server
   * first sends its previous reply again.
   */
  readonly nonce: number;
};

/**
 * Asks an election port for the state of its server, as a server without a vote does. The probe has
 * a sid above that of any member, so that it replaces no connection and is not dialled back, and it
 * sends neither a candidate nor members. Never rejects.
 *
 * While it looks for a leader, a server of this release replies with its own history. Other servers
 * reply with their vote, which Apache's server may have cast in an earlier election.
 */
export function probeElectionPort(
  { endpoint, timeoutMs, nonce }: ProbeOptions,
  { network, clock }: { readonly network: Network; readonly clock: Pick<Clock, 'setTimer'> },
): Promise<ElectionProbeResult> {
  return new Promise((resolve) => {
    const frames = new FrameReader(MAX_ELECTION_FRAME_BYTES);
    let timer: { cancel(): void } | null = null;
    const end = (result: ElectionProbeResult): void => {
      timer?.cancel();
      link.destroy();
      resolve(result);
    };
    const ask = (leftMs: number): void => {
      if (leftMs <= 0) {
        end({ kind: 'silent', reason: `no reply within ${timeoutMs} ms` });
        return;
      }
      timer = clock.setTimer(REPEAT_MS, () => ask(leftMs - REPEAT_MS));
      link.write(question());
    };
    const link = network.dial(endpoint, timeoutMs, {
      onOpen: () => {
        const sid = serverIdToInt64(toServerId(FIRST_PROBE_ID + nonce));
        link.write(encodeInitialMessage({ sid, endpoints: [{ host: '0.0.0.0', port: 1 }] }));
        ask(timeoutMs);
      },
      onData: (chunk) => {
        frames.push(chunk);
        const found = frames.next();
        if (found === 'more') return;
        const body = frames.buffer.subarray(frames.start, frames.end);
        const notification = found === 'invalid' ? undefined : decodeNotification(body);
        if (notification === undefined) end({ kind: 'silent', reason: 'its reply is no vote' });
        else end({ kind: 'answered', notification });
      },
      onClosed: (reason) => end({ kind: timer === null ? 'unreachable' : 'silent', reason }),
    });
  });
}

function question(): Buffer {
  const body = encodeNotification({
    state: 'LOOKING',
    leader: NO_PROPOSAL,
    zxid: NO_PROPOSAL,
    electionEpoch: INT64_ZERO,
    peerEpoch: NO_PROPOSAL,
    config: '',
    lineage: null,
  });
  return toFrame(body.subarray(0, SHORT_FORM_BYTES));
}
