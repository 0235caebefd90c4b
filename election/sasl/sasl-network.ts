import { LogRateLimiter } from '../../lib/log-rate-limiter.ts';
import { formatEndpoint } from '../../protocol/election-handshake.ts';
import type {
  Clock,
  Link,
  LinkEvents,
  ListenEndpoint,
  Listener,
  ListenerEvents,
  NameFailure,
  Network,
  PeerEndpoint,
  Trace,
} from '../ports.ts';
import { AcceptedLink } from './accepted-link.ts';
import { DialledLink } from './dialled-link.ts';
import type { PeerPort, SaslPeers } from './sasl-peers.ts';

/** Interval between two equal log messages about the same peer. */
const SAME_MESSAGE_MS = 60_000;

export type SaslNetworkPorts = {
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Trace;
};

/** Connections between servers that authenticate by SASL before they are used. */
export class SaslNetwork implements Network {
  readonly #peers: SaslPeers;
  readonly #port: PeerPort;
  readonly #ports: SaslNetworkPorts;
  readonly #repeats: LogRateLimiter = new LogRateLimiter({ intervalMs: SAME_MESSAGE_MS });

  constructor(peers: SaslPeers, port: PeerPort, ports: SaslNetworkPorts) {
    this.#peers = peers;
    this.#port = port;
    this.#ports = ports;
  }

  dial(endpoint: PeerEndpoint, timeoutMs: number, events: LinkEvents): Link {
    const { network, clock } = this.#ports;
    const { login } = this.#peers;
    if (login === null) return network.dial(endpoint, timeoutMs, events);
    const reason = `no authentication within ${timeoutMs} ms`;
    // The connection itself has the same limit, and comes first.
    const timer = clock.setTimer(2 * timeoutMs, () => link.fail(reason));
    const port = this.#port;
    const onSettled = (): void => timer.cancel();
    const begin = () => login.begin(endpoint.host);
    const onFailed = (why: string): void =>
      this.#report(formatEndpoint(endpoint), why, 'cannot authenticate to a server by SASL');
    const link = new DialledLink({ port, begin, onFailed, onSettled }, events);
    link.start(network.dial(endpoint, timeoutMs, link));
    return link;
  }

  nameFailureOf(host: string): NameFailure | undefined {
    return this.#ports.network.nameFailureOf?.(host);
  }

  addressesOf(host: string): Promise<readonly string[]> {
    return this.#ports.network.addressesOf(host);
  }

  listen(endpoints: readonly ListenEndpoint[], events: ListenerEvents): Listener {
    return this.#ports.network.listen(endpoints, {
      onListening: (port) => events.onListening(port),
      onFailed: (reason) => events.onFailed(reason),
      onLink: (link, remote) => {
        const onFailed = (reason: string): void =>
          this.#report(
            remote,
            reason,
            'a server was rejected, because it did not authenticate by SASL',
          );
        const options = { port: this.#port, peers: this.#peers, onFailed };
        const accepted = new AcceptedLink(options, link);
        accepted.start(events.onLink(accepted, remote));
        return accepted;
      },
    });
  }

  #report(peer: string, reason: string, message: string): void {
    const { clock, log } = this.#ports;
    // The port of a peer that connects is different each time.
    const key = `${peer.replace(/:\d+$/, '')} ${reason}`;
    if (!this.#repeats.passes(key, clock.monotonicMs())) return;
    log.warn({ peer, reason }, message);
  }
}
