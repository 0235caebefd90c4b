import { packetTypeName } from '../../protocol/packet-type.ts';

/** The packet types that side protocols send and receive; see `PacketType`. */
export type SidePacket =
  | 'PING'
  | 'SYNC'
  | 'REVALIDATE'
  | 'HANDOVER'
  | 'STAYED'
  | 'MOVED'
  | 'CLIENTS'
  | 'CONTENDED'
  | 'PROFILE'
  | 'PROGRESS'
  | 'CAPABILITIES'
  | 'SECRETS';

/**
 * The protocols that share a quorum connection with ZAB, such as session reports and secrets. ZAB
 * decides in which phase a packet is valid, and passes it on in order with proposals and commits.
 */
export class SideProtocols<Args extends unknown[], Event extends string = never> {
  readonly #handlers = new Map<string, ((...args: Args) => void)[]>();

  /**
   * Registers for a packet type or an event. Handlers run in the order of their registration. One
   * that throws a QuorumPacketError for a packet closes the connection.
   */
  on(name: SidePacket | Event, handler: (...args: Args) => void): void {
    this.#handlers.set(name, [...(this.#handlers.get(name) ?? []), handler]);
  }

  /** As in Apache's server, an unknown packet type is ignored: a later version may have sent it. */
  emit(what: number | Event, ...args: Args): void {
    const name = typeof what === 'number' ? packetTypeName(what) : what;
    for (const handler of this.#handlers.get(name) ?? []) handler(...args);
  }
}
