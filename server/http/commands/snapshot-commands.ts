import { zxidToString } from '../../../protocol/zxid.ts';
import type { AdminCommand } from './admin-command.ts';
import { commandReply } from './command-reply.ts';
import { JsonNumber } from './json-text.ts';

/** Commands that return or replace all data. */
export const SNAPSHOT_COMMANDS: readonly AdminCommand[] = [
  {
    names: ['snapshot', 'snap'],
    needsServer: true,
    run: async ({ query }, host) => {
      const snapshot = await host.transfers.takeSnapshot();
      if ('reason' in snapshot) {
        return commandReply('snapshot', { error: snapshot.reason, status: snapshot.status });
      }
      const { zxid, bytes } = snapshot;
      const headers = { last_zxid: zxidToString(zxid), snapshot_size: `${bytes}` };
      const isStreaming = (query.get('streaming') ?? 'true').toLowerCase() === 'true';
      if (!isStreaming) return commandReply('snapshot', { headers });
      return {
        status: 200,
        headers: {
          ...headers,
          'content-type': 'application/octet-stream',
          'content-length': `${bytes}`,
        },
        body: snapshot.read(),
      };
    },
  },
  {
    names: ['restore', 'rest'],
    needsServer: true,
    run: async ({ body, query }, host) => {
      const areClientsStopped = query.get('clients_stopped') === 'true';
      const restored = await host.transfers.restore(body, { areClientsStopped });
      if ('reason' in restored) {
        return commandReply('restore', { error: restored.reason, status: restored.status });
      }
      return commandReply('restore', { fields: { last_zxid: JsonNumber.long(restored.zxid) } });
    },
  },
];
