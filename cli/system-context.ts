import type { OkapiClient } from '../client/okapi-client.ts';
import type { SystemContext } from './command/context.ts';
import type { Environment } from './command/environment.ts';
import { reportOutages } from './connect/report-outages.ts';

/** Returns a context that opens the disks and the network of this machine. */
export function systemContext(environment: Environment): SystemContext {
  const sessions: OkapiClient[] = [];
  const context: SystemContext = {
    ...environment,
    openDisk: async () => (await import('./files/io/system-disk-ports.ts')).openDisk(environment),
    openTarget: async (args, options = {}) =>
      (await import('./connect/io/open-target.ts')).openTarget(args, options, (it) => {
        sessions.push(it);
        reportOutages(it, (text) => environment.out.error(`okapi: ${text}`));
      }),
    openScratch: async () => (await import('./command/io/open-scratch.ts')).openScratch(),
    openVip: async (args) =>
      (await import('./vip/io/system-vip-ports.ts')).systemVipPorts(args, context),
    close: async () => {
      await Promise.all(sessions.splice(0).map((session) => session.close()));
    },
  };
  return context;
}
