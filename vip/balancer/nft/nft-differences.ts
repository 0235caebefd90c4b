import type { RealServer, VirtualServer } from '../../config/model.ts';
import { serverName, tunnelText } from '../service.ts';

/** What nftables does otherwise than IPVS. */
export type NftDifference = {
  readonly text: string;
  /** Whether a client can notice it; otherwise only the shares of the servers differ. */
  readonly isLoss: boolean;
};

/** The scheduler that stands in for each one that nftables lacks. It counts no connections. */
const SUBSTITUTES: Partial<Record<VirtualServer['scheduler'], VirtualServer['scheduler']>> = {
  lc: 'rr',
  wlc: 'wrr',
  lblc: 'wrr',
  lblcr: 'wrr',
  sed: 'wrr',
  nq: 'wrr',
  twos: 'wrr',
  ovf: 'wrr',
  mh: 'sh',
};

/** Returns the scheduler that nftables runs for the one of the configuration. */
export function nftScheduler(scheduler: VirtualServer['scheduler']): VirtualServer['scheduler'] {
  return SUBSTITUTES[scheduler] ?? scheduler;
}

/** Returns how a virtual server differs from its configuration if nftables runs it. */
export function nftDifferences(server: VirtualServer): readonly NftDifference[] {
  const { scheduler, forwarding, realServers, fwmark } = server;
  const other = nftScheduler(scheduler);
  const losses = [
    server.isOnePacket === true && 'ops has no effect: a flow stays on its server',
    server.persistenceMask !== undefined &&
      'persistence_granularity has no effect: each client address has its own server',
    server.persistenceEngine !== undefined &&
      'persistence_engine has no effect: the address of the client counts',
    ...realServers
      .filter((it) => it.forwarding === 'TUN' || it.forwarding !== forwarding)
      .map((it) => `${serverName(it, server)} is not used: ${refusal(it)}`),
  ];
  const moves = scheduler === 'mh' ? ', which moves more clients when a server fails' : '';
  const substitute = `lb_algo ${scheduler} works as ${other}${moves}`;
  const marks = 'only marks count that are set in prerouting or output, up to priority mangle';
  return [
    ...(other === scheduler ? [] : [{ text: substitute, isLoss: /^(?:mh|ovf)$/.test(scheduler) }]),
    ...(fwmark === undefined ? [] : [{ text: marks, isLoss: false }]),
    ...losses.flatMap((text) => (text === false ? [] : { text, isLoss: true })),
  ];
}

function refusal({ forwarding, tunnel }: RealServer): string {
  return forwarding === 'TUN'
    ? `${['lb_kind TUN', ...tunnelText(tunnel)].join(' ')} needs IPVS`
    : `its lvs_method ${forwarding} differs from that of the virtual server, which needs IPVS`;
}
