import type { LeaseUnit } from '../../lease-unit.ts';
import type { LeaseSettings } from '../lease-settings.ts';
import type { Peers } from '../ports.ts';
import { type PeerInstance, PeerSocket } from './peer-socket.ts';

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
    { self, peers, onEnsembleLoss }: LeaseSettings,
    events: Pick<PeerInstance, 'onAsked' | 'onGranted'>,
  ): Peers {
    const [first] = instances;
    if (onEnsembleLoss !== 'askPeers') return { ask: () => {}, grant: () => {} };
    const instance = `${first!.virtualRouterId ?? name}`;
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
