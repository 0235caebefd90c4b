import type {
  Clock,
  Link,
  LinkEvents,
  ListenEndpoint,
  Listener,
  ListenerEvents,
  Network,
  PeerEndpoint,
} from '../../election/ports.ts';
import type { Random } from '../support/random.ts';
import { Bandwidth, type BandwidthOptions } from './bandwidth.ts';
import { MeteredPipe } from './metered-pipe.ts';
import type { Pipe, PipeItem, PipeReceiver, PipeWay } from './pipe.ts';

export type PeerNetworkOptions = {
  readonly clock: Clock;
  readonly random: Random;
  /** Minimum and maximum latency of a message, in ms. Defaults to 1 to 5. */
  readonly latencyMs?: readonly [low: number, high: number];
  /**
   * Maximum time after an interruption until a connection continues, in ms, because TCP retransmits
   * at growing intervals. Defaults to 500.
   */
  readonly retransmitMs?: number;
  /** Interval at which a dial repeats its SYN on a blocked route, in ms. By default it does not. */
  readonly synRetryMs?: number | undefined;
  /** Size of a connection's buffer, in bytes. Writes that exceed it wait. Defaults to 4096. */
  readonly sendBufferBytes?: number;
  /** Limits the links of the hosts. It replaces `sendBufferBytes` and `throttle`. */
  readonly bandwidth?: BandwidthOptions | undefined;
};

/** One direction of a connection, or of an attempt to connect. */
export type Flow = {
  readonly from: string;
  readonly to: string;
  /** The end that was dialled. */
  readonly listener: PeerEndpoint;
};

/** Runs an event in a process. The order of the calls is kept. */
export type Perform = (event: () => void) => void;

/**
 * Network between the servers of a simulated ensemble. Hosts are identified by name.
 *
 * The data of a connection arrives in order and in chunks of any size, or not at all after the
 * connection has closed. Data on an interrupted route waits, as in TCP. Attempts to connect over
 * such a route time out.
 */
export class SimPeerNetwork {
  readonly clock: Clock;
  readonly random: Random;
  /** Null if it is unlimited. */
  readonly bandwidth: Bandwidth | null;
  readonly #options: Required<
    Omit<PeerNetworkOptions, 'clock' | 'random' | 'bandwidth' | 'synRetryMs'>
  >;
  readonly #hosts = new Map<string, SimPeerHost>();
  /** Interrupted routes, as `from>to`. */
  readonly #blocked = new Set<string>();
  readonly #unresolvable = new Set<string>();
  readonly #unknown = new Set<string>();
  readonly #refusing = new Set<string>();
  readonly #listenDelays = new Map<string, number>();
  readonly #pipes = new Map<Pipe, Flow>();
  #firewall: (flow: Flow) => boolean = () => false;
  readonly #rates = new Map<string, number>();
  readonly synRetryMs: number;
  /** Called with each write of a process, before the bytes are on their way. */
  onWrite: (flow: Flow, bytes: Buffer) => void = () => {};

  constructor(options: PeerNetworkOptions) {
    const { clock, random, latencyMs = [1, 5], retransmitMs = 500 } = options;
    this.synRetryMs = options.synRetryMs ?? Number.POSITIVE_INFINITY;
    this.clock = clock;
    this.random = random;
    this.bandwidth = options.bandwidth === undefined ? null : new Bandwidth(options.bandwidth);
    this.#options = { latencyMs, retransmitMs, sendBufferBytes: options.sendBufferBytes ?? 4096 };
  }

  /**
   * Starts a process on the named host. Ends a previous process on it.
   *
   * @param perform runs a network event in the process: immediately by default, or when its event
   *   loop allows it
   */
  startHost(name: string, perform: Perform = (event) => event()): SimPeerHost {
    this.#hosts.get(name)?.crash();
    const host = new SimPeerHost(name, this, perform);
    this.#hosts.set(name, host);
    return host;
  }

  hostOf(name: string): SimPeerHost | undefined {
    return this.#unresolvable.has(name) ? undefined : this.#hosts.get(name);
  }

  isResolvable(name: string): boolean {
    return !this.#unresolvable.has(name);
  }

  /** Makes a host name resolvable or not. */
  setResolvable(name: string, resolvable: boolean): void {
    if (resolvable) this.#unresolvable.delete(name);
    else this.#unresolvable.add(name);
  }

  /** Whether a host finds the address of another one. */
  resolves(from: string, to: string): boolean {
    const lags = from !== to && (this.#unknown.has(from) || this.#unknown.has(to));
    return !lags && this.isResolvable(to);
  }

  /** While the lookups of a host lag, it finds no other host, and no other host finds it. */
  setLookups(name: string, state: 'lagging' | 'current'): void {
    if (state === 'lagging') this.#unknown.add(name);
    else this.#unknown.delete(name);
  }

  isRefusing(name: string): boolean {
    return this.#refusing.has(name);
  }

  /** Decides on new connections to a host. Established ones stay, and it can still dial. */
  setNewConnections(name: string, state: 'refused' | 'accepted'): void {
    if (state === 'refused') this.#refusing.add(name);
    else this.#refusing.delete(name);
  }

  /** Whether a new connection succeeds, if a process listens. */
  canConnect(from: string, to: string): boolean {
    const isCut = this.isBlocked(from, to) || this.isBlocked(to, from);
    return !isCut && this.resolves(from, to) && !this.isRefusing(to);
  }

  /** Sets the time in ms that a host needs to listen on a port, as with a slow name service. */
  setListenDelay(name: string, delayMs: number): void {
    this.#listenDelays.set(name, delayMs);
  }

  listenDelayOf(name: string): number {
    return this.#listenDelays.get(name) ?? 0;
  }

  /** Limits what each connection carries to a host, in bytes per ms. */
  throttle(to: string, bytesPerMs: number): void {
    this.#rates.set(to, bytesPerMs);
  }

  /** Returns the time that bytes take on their way to a host, besides the latency. */
  transferMs(to: string, byteCount: number): number {
    return Math.floor(byteCount / (this.#rates.get(to) ?? Infinity));
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`);
  }

  /** Interrupts or restores the route from one host to another, in this direction only. */
  block(from: string, to: string): void {
    this.#blocked.add(`${from}>${to}`);
  }

  unblock(from: string, to: string): void {
    if (!this.#blocked.delete(`${from}>${to}`)) return;
    for (const pipe of this.#pipes.keys()) {
      if (pipe.from === from && pipe.to === to) pipe.resume(this.#options.retransmitMs);
    }
  }

  /** Interrupts the flows that `drops` selects, as `block` does, if `bandwidth` is unlimited. */
  setFirewall(drops: (flow: Flow) => boolean): void {
    const before = this.#firewall;
    this.#firewall = drops;
    for (const [pipe, flow] of this.#pipes) {
      if (before(flow) && !drops(flow)) pipe.resume(this.#options.retransmitMs);
    }
  }

  isDropped(flow: Flow): boolean {
    return this.isBlocked(flow.from, flow.to) || this.#firewall(flow);
  }

  /**
   * Closes the connections between two hosts. Both sides are notified, and data in transit is lost.
   */
  reset(a: string, b: string): void {
    for (const pipe of [...this.#pipes.keys()]) {
      if (pipe.from === a && pipe.to === b) pipe.lose('connection reset');
      if (pipe.from === b && pipe.to === a) pipe.lose('connection reset');
    }
  }

  latency(): number {
    const [low, high] = this.#options.latencyMs;
    return this.random.between(low, high);
  }

  /** One direction of a connection. */
  openPipe(flow: Flow, receiver: SimLink): Pipe {
    const way = { ...flow, receiver };
    const onOver = (): void => {
      this.#pipes.delete(pipe);
    };
    const pipe: Pipe =
      this.bandwidth === null
        ? new UnmeteredPipe(this, way, this.#options.sendBufferBytes, onOver)
        : new MeteredPipe(this, way, this.bandwidth, onOver);
    receiver.incoming = pipe;
    this.#pipes.set(pipe, flow);
    const write = pipe.write.bind(pipe);
    pipe.write = (bytes, done) => {
      this.onWrite(flow, bytes);
      write(bytes, done);
    };
    return pipe;
  }
}

/** The network of one process. */
export class SimPeerHost implements Network {
  readonly name: string;
  readonly #network: SimPeerNetwork;
  readonly #listeners = new Map<number, ListenerEvents>();
  readonly #links = new Set<SimLink>();
  readonly #perform: Perform;
  #isCrashed = false;
  #isStopped = false;

  constructor(name: string, network: SimPeerNetwork, perform: Perform) {
    this.name = name;
    this.#network = network;
    this.#perform = perform;
  }

  /**
   * Whether the process is paused. Received data then waits in the buffers of the operating system,
   * and the sender has to wait when they are full.
   */
  get isStopped(): boolean {
    return this.#isStopped;
  }

  set isStopped(isStopped: boolean) {
    if (this.#isStopped === isStopped) return;
    this.#isStopped = isStopped;
    if (!isStopped) for (const link of this.#links) link.incoming?.resume(0);
  }

  /** The connections that the process has not closed. */
  get links(): ReadonlySet<SimLink> {
    return this.#links;
  }

  dial(endpoint: PeerEndpoint, timeoutMs: number, events: LinkEvents): SimLink {
    const link = this.#newLink(events);
    const network = this.#network;
    const fail = (delayMs: number, reason: string): void => {
      network.clock.setTimer(delayMs, () => link.close(reason));
    };
    if (!network.resolves(this.name, endpoint.host)) {
      fail(network.random.between(0, timeoutMs), `${endpoint.host} is unknown`);
      return link;
    }
    // The time limit applies whether the request or its reply is delayed.
    network.clock.setTimer(timeoutMs, () => {
      if (!link.isOpen) link.close(`no connection within ${timeoutMs} ms`);
    });
    const onSyn = (leftMs: number): void => {
      const { synRetryMs } = network;
      const isCut = flowsOf(this.name, endpoint).some((flow) => network.isDropped(flow));
      if (!isCut && !this.#connect(link, endpoint)) fail(network.latency(), 'connection refused');
      if (!isCut || synRetryMs >= leftMs) return;
      network.clock.setTimer(synRetryMs, () => onSyn(leftMs - synRetryMs));
    };
    network.clock.setTimer(network.latency(), () => onSyn(timeoutMs));
    return link;
  }

  /** As in the DNS, case does not matter. */
  async addressesOf(host: string): Promise<readonly string[]> {
    if (!this.#network.resolves(this.name, host)) throw new Error(`${host} is unknown`);
    return [host.toLowerCase()];
  }

  listen(endpoints: readonly ListenEndpoint[], events: ListenerEvents): Listener {
    let isOpen = true;
    const ports = [...new Set(endpoints.map(({ port }) => port))];
    this.#network.clock.setTimer(this.#network.listenDelayOf(this.name), () => {
      if (!isOpen || this.#isCrashed) return;
      const taken = ports.find((port) => this.#listeners.has(port));
      if (taken !== undefined) {
        isOpen = false;
        this.#perform(() => events.onFailed(`address already in use: ${taken}`));
        return;
      }
      for (const port of ports) this.#listeners.set(port, events);
      this.#perform(() => {
        if (isOpen) events.onListening(ports[0]!);
      });
    });
    return {
      close: () => {
        isOpen = false;
        for (const port of ports) {
          if (this.#listeners.get(port) === events) this.#listeners.delete(port);
        }
      },
    };
  }

  /** Ends the process. Its ports become free, and its connections are reset. */
  crash(): void {
    this.#isCrashed = true;
    this.#listeners.clear();
    for (const link of [...this.#links]) link.destroy();
  }

  #connect(link: SimLink, endpoint: PeerEndpoint): boolean {
    const { host, port } = endpoint;
    const target = this.#network.hostOf(host);
    if (target === undefined || this.#network.isRefusing(host)) return false;
    const listener = target.#listeners.get(port);
    if (listener === undefined) return false;
    if (link.isOver) return true;
    const events: { taker: Partial<LinkEvents> } = { taker: {} };
    const other = target.#newLink({
      onOpen: () => {},
      onData: (chunk) => events.taker.onData?.(chunk),
      onDrain: () => events.taker.onDrain?.(),
      onClosed: (reason) => events.taker.onClosed?.(reason),
    });
    const [forth, back] = flowsOf(this.name, endpoint);
    other.outgoing = this.#network.openPipe(back, link);
    link.outgoing = this.#network.openPipe(forth, other);
    // The operating system accepts the connection; the process is notified later.
    target.#perform(() => {
      if (target.#isCrashed) return;
      if (target.#listeners.get(port) === listener) {
        events.taker = listener.onLink(other, `${this.name}:0`);
      } else {
        other.destroy();
      }
    });
    other.outgoing.open();
    return true;
  }

  #newLink(events: LinkEvents): SimLink {
    const link = new SimLink(events, this, this.#perform, () => this.#links.delete(link));
    this.#links.add(link);
    return link;
  }
}

function flowsOf(dialler: string, listener: PeerEndpoint): [forth: Flow, back: Flow] {
  return [
    { from: dialler, to: listener.host, listener },
    { from: listener.host, to: dialler, listener },
  ];
}

/** One end of a connection. */
export class SimLink implements Link {
  /** Direction for written data; undefined until the other end exists. */
  outgoing: Pipe | undefined;
  /** Direction for received data. */
  incoming: Pipe | undefined;
  #isPaused = false;
  #events: LinkEvents | null;
  #isOpen = false;
  readonly #host: SimPeerHost;
  readonly #perform: Perform;
  readonly #onOver: () => void;

  constructor(events: LinkEvents, host: SimPeerHost, perform: Perform, onOver: () => void) {
    this.#events = events;
    this.#host = host;
    this.#perform = perform;
    this.#onOver = onOver;
  }

  get isOver(): boolean {
    return this.#events === null;
  }

  /** Whether the connection is established. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether received data stays in the buffers of the operating system. */
  get isPaused(): boolean {
    return this.#isPaused || this.#host.isStopped;
  }

  get unsentBytes(): number {
    return this.outgoing?.waitingBytes ?? 0;
  }

  write(bytes: Buffer, done: () => void = () => {}): void {
    this.outgoing?.write(bytes, () =>
      this.#perform(() => {
        if (this.isOver) return;
        done();
        if (this.unsentBytes === 0) this.#events?.onDrain?.();
      }),
    );
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    this.incoming?.resume(0);
  }

  end(): void {
    this.outgoing?.finish();
    this.#over();
  }

  destroy(): void {
    if (!this.isOver) this.outgoing?.abandon();
    this.#over();
  }

  // -- events of the network

  open(): void {
    this.#isOpen = true;
    this.#perform(() => this.#events?.onOpen());
  }

  deliver(chunk: Buffer): void {
    this.#perform(() => this.#events?.onData(chunk));
  }

  close(reason: string): void {
    this.outgoing?.lose('connection reset');
    this.#perform(() => {
      const events = this.#events;
      if (events === null) return;
      this.#over();
      events.onClosed(reason);
    });
  }

  #over(): void {
    this.#events = null;
    this.#onOver();
  }
}

/** A pipe that shares no bandwidth with others, and delivers each write in two pieces. */
class UnmeteredPipe implements Pipe {
  readonly from: string;
  readonly to: string;
  readonly #network: SimPeerNetwork;
  readonly #flow: Flow;
  readonly #receiver: PipeReceiver;
  readonly #bufferBytes: number;
  readonly #onOver: () => void;
  #items: { readonly item: PipeItem; readonly atMs: number }[] = [];
  /**
   * Writes that did not fit into the buffer, each with the number of bytes written up to its end.
   */
  #waiting: { readonly upToBytes: number; readonly done: () => void }[] = [];
  #writtenBytes = 0;
  #deliveredBytes = 0;
  #lastAtMs = 0;
  #isEnded = false;

  constructor(
    network: SimPeerNetwork,
    way: PipeWay & Flow,
    bufferBytes: number,
    onOver: () => void,
  ) {
    this.#network = network;
    this.from = way.from;
    this.to = way.to;
    this.#flow = way;
    this.#receiver = way.receiver;
    this.#bufferBytes = bufferBytes;
    this.#onOver = onOver;
  }

  get unreadBytes(): number {
    return this.#writtenBytes - this.#deliveredBytes;
  }

  get waitingBytes(): number {
    if (this.#waiting.length === 0) return 0;
    return Math.max(0, this.#writtenBytes - this.#deliveredBytes - this.#bufferBytes);
  }

  open(): void {
    this.#send({ kind: 'open' });
  }

  write(bytes: Buffer, done: () => void): void {
    if (this.#isEnded) return;
    // The data is split at random positions, as in any stream.
    const cut = this.#network.random.below(bytes.length + 1);
    for (const part of [bytes.subarray(0, cut), bytes.subarray(cut)]) {
      if (part.length > 0) this.#send({ kind: 'bytes', bytes: Buffer.from(part) });
    }
    this.#writtenBytes += bytes.length;
    this.#waiting.push({ upToBytes: this.#writtenBytes, done });
    this.#network.clock.setTimer(0, () => this.#takeWrites());
  }

  finish(): void {
    this.#end('closed by the other side');
  }

  abandon(): void {
    if (this.#network.random.chance(50)) this.finish();
    else this.lose('connection reset');
  }

  lose(reason: string): void {
    if (this.#isEnded) return;
    this.#items = [];
    this.#end(reason);
  }

  resume(retransmitMs: number): void {
    this.#later(this.#network.random.between(0, retransmitMs));
  }

  #end(reason: string): void {
    if (this.#isEnded) return;
    this.#send({ kind: 'end', reason });
    this.#isEnded = true;
  }

  #send(item: PipeItem): void {
    const { clock } = this.#network;
    const delayMs = this.#network.latency();
    this.#lastAtMs = Math.max(this.#lastAtMs, clock.monotonicMs() + delayMs);
    if (item.kind === 'bytes')
      this.#lastAtMs += this.#network.transferMs(this.to, item.bytes.length);
    this.#items.push({ item, atMs: this.#lastAtMs });
    this.#later(this.#lastAtMs - clock.monotonicMs());
  }

  #later(delayMs: number): void {
    this.#network.clock.setTimer(delayMs, () => this.#deliver());
  }

  #deliver(): void {
    const { clock } = this.#network;
    while (!this.#network.isDropped(this.#flow)) {
      const next = this.#items[0];
      if (next === undefined || next.atMs > clock.monotonicMs()) return;
      // A close is delivered nevertheless, because it reaches a process that does not read.
      if (this.#receiver.isPaused && next.item.kind === 'bytes') return;
      this.#items.shift();
      this.#deliverItem(next.item);
    }
  }

  #deliverItem(item: PipeItem): void {
    switch (item.kind) {
      case 'open':
        this.#receiver.open();
        break;
      case 'bytes':
        this.#deliveredBytes += item.bytes.length;
        this.#takeWrites();
        this.#receiver.deliver(item.bytes);
        break;
      case 'end':
        this.#onOver();
        this.#receiver.close(item.reason);
        break;
    }
  }

  /** Completes the writes whose undelivered data fits into the buffer. */
  #takeWrites(): void {
    for (;;) {
      const [next] = this.#waiting;
      if (next === undefined) return;
      if (next.upToBytes - this.#deliveredBytes > this.#bufferBytes) return;
      this.#waiting.shift();
      next.done();
    }
  }
}
