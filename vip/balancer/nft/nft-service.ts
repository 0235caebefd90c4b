import type { Service } from '../service.ts';
import type { NftContext, NftService } from './nft-parts.ts';
import { routedService } from './nft-routed.ts';
import { translatedService } from './nft-translated.ts';

/** Returns the rules of a virtual server. Their names begin with `nameOf`. */
export function nftService(service: Service, context: NftContext): NftService {
  const pool = service.pool.filter((it) => {
    return it.forwarding !== 'TUN' && it.forwarding === service.forwarding;
  });
  const usable = { ...service, pool };
  return service.forwarding === 'DR'
    ? routedService(usable, context)
    : translatedService(usable, context);
}
