import { createSocket, type Socket } from 'node:dgram';
import { isIPv6 } from 'node:net';
import type { LeaseUnit } from '../../lease-unit.ts';
import type { LeaseSettings } from '../lease-settings.ts';
import {
  decodePeerMessage,
  encodePeerMessage,
  PEER_PORT,
  type PeerMessage,
} from '../peer-message.ts';
import type { PeerEvents, Peers } from '../ports.ts';

/** Opens a socket for each address by which other machines know this one, when it is needed. */
export class PeerSockets {
  readonly #sockets = new Map<string, Promise<PeerSocket | null>>();
  readonly #onProblem: (problem: string) => void;

  constructor(onProblem: (problem: string) => void) {
    this.#onProblem = onProblem;
  }

  /** Returns the port of a unit. What is sent before the socket is open is lost. */
  open(
    { name, instances }: LeaseUnit,
    { self, peers, onEnsembleLoss, peerName }: LeaseSettings,
    events: PeerEvents,
  ): Peers {
    const [first] = instances;
    if (onEnsembleLoss !== 'askPeers') return { ask: () => {}, grant: () => {} };
    const instance = peerName ?? `${first!.virtualRouterId ?? name}`;
    const password = first!.password ?? '';
    const port = this.#socketOf(self).then(
      (socket) => socket?.add({ instance, peers, password, ...events }) ?? null,
    );
    return {
      ask: (request) => void port.then((it) => it?.ask(request)),
      grant: (peer, round) => void port.then((it) => it?.grant(peer, round)),
    };
  }

  close(): void {
    for (const socket of this.#sockets.values()) void socket.then((it) => it?.close());
  }

  #socketOf(self: string): Promise<PeerSocket | null> {
    const known = this.#sockets.get(self);
    if (known !== undefined) return known;
    const opened = PeerSocket.open(self).catch((error: Error) => {
      this.#sockets.delete(self);
      this.#onProblem(`other machines cannot ask this one: ${error.message}`);
      return null;
    });
    this.#sockets.set(self, opened);
    return opened;
  }
}

/** An instance that may keep its addresses by grants. */
export type PeerInstance = PeerEvents & {
  /** The same on all machines, such as the virtual_router_id. */
  readonly instance: string;
  /** Addresses of all other machines. */
  readonly peers: readonly string[];
  readonly password: string;
};

/** Exchanges questions and grants with other machines, for all instances of this one. */
export class PeerSocket {
  readonly #socket: Socket;
  readonly #self: string;
  readonly #port: number;
  readonly #instances = new Map<string, PeerInstance>();

  private constructor(socket: Socket, self: string, port: number) {
    this.#socket = socket;
    this.#self = self;
    this.#port = port;
    // A datagram that cannot be sent counts as packet loss.
    socket.on('error', () => {});
    socket.on('message', (bytes) => this.#onMessage(bytes));
  }

  /**
   * Listens on the address by which the other machines know this one.
   *
   * @throws if the address or the port cannot be used
   */
  static open(self: string, port: number = PEER_PORT): Promise<PeerSocket> {
    const socket = createSocket(isIPv6(self) ? 'udp6' : 'udp4');
    return new Promise((resolve, reject) => {
      socket.once('error', reject);
      socket.bind(port, self, () => {
        socket.off('error', reject);
        resolve(new PeerSocket(socket, self, port));
      });
    });
  }

  /** Returns the port of an instance. A later call with the same name replaces it. */
  add(options: PeerInstance): Peers {
    const { instance, peers, password } = options;
    this.#instances.set(instance, options);
    const send = (to: string, round: number, leaseMs: number | null): void => {
      const message: PeerMessage = { instance, from: this.#self, to, round, leaseMs };
      this.#socket.send(encodePeerMessage(message, password), this.#port, to, () => {});
    };
    return {
      ask: ({ round, leaseMs }) => {
        for (const peer of peers) send(peer, round, leaseMs);
      },
      grant: (peer, round) => send(peer, round, null),
    };
  }

  close(): void {
    this.#socket.close();
  }

  #onMessage(bytes: Buffer): void {
    const message = decodePeerMessage(bytes, (name) => this.#instances.get(name)?.password);
    const instance = this.#instances.get(message?.instance ?? '');
    if (message === null || instance === undefined || message.to !== this.#self) return;
    const { from, round, leaseMs } = message;
    if (!instance.peers.includes(from)) return;
    if (leaseMs === null) instance.onGranted(from, round);
    else instance.onAsked(from, { round, leaseMs });
  }
}
