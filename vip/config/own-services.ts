import type { VipConfig, VirtualServer } from './model.ts';

/**
 * Returns the virtual servers with direct routing that have this machine among their real servers.
 * It answers for their ports also while another machine holds the address and sends it packets.
 */
export function ownServices(
  { virtualServers }: Pick<VipConfig, 'virtualServers'>,
  localAddresses: readonly string[],
): readonly VirtualServer[] {
  const local = new Set(localAddresses);
  return virtualServers.filter(({ realServers }) =>
    realServers.some(({ ip, forwarding }) => forwarding === 'DR' && local.has(ip)),
  );
}
