import { hostname } from 'node:os';
import path from 'node:path';
import { nodePorts } from '../../../client/io/node-ports.ts';
import { SYSTEM_CONFIG_FILES } from '../../../vip/io/system-config-files.ts';
import { SYSTEM_MACHINE_FACTS } from '../../../vip/io/system-machine-facts.ts';
import { tryFence } from '../../../vip/kernel/io/try-fence.ts';
import { DIGEST_USER } from '../../../vip/lease/node-owner.ts';
import { type Context, NO_TARGET, type VipArguments } from '../../command/context.ts';
import type { VipPorts } from '../../command/vip-ports.ts';
import { findVipClientFile } from './find-vip-client-file.ts';

const REQUEST_TIMEOUT_MS = 10_000;

/** Returns the ports of this machine for the commands of the group `okapi vip`. */
export function systemVipPorts(args: VipArguments, context: Context): VipPorts {
  return {
    ...context,
    files: SYSTEM_CONFIG_FILES,
    machine: SYSTEM_MACHINE_FACTS,
    tryFence,
    hostName: hostname(),
    program: [process.execPath, path.resolve(process.argv[1] ?? '')],
    clock: nodePorts().clock,
    connect: async (servers, passwords) => {
      const file = findVipClientFile(args['client-configuration'] ?? null);
      const target = await context.openTarget(
        { ...NO_TARGET, ...args, 'client-configuration': file },
        {
          servers,
          requestTimeoutMs: REQUEST_TIMEOUT_MS,
        },
      );
      const client = await target.connect();
      for (const password of passwords)
        await client.addAuth('digest', `${DIGEST_USER}:${password}`);
      return client;
    },
  };
}
