import { connect } from '../../../../client/io/connect.ts';
import { resolveServers } from '../../../../client/io/resolve.ts';
import { type Address, addressText } from '../../../../health/address.ts';
import type { EnsemblePorts, SessionFacts } from '../../../../health/ensemble-ports.ts';
import { NO_DNS_ANSWER } from '../../../../health/srvr-answer.ts';
import type { ServerAccess } from '../../tls/io/server-access.ts';
import { ask, whyRefused } from '../../words/io/status-client.ts';

/** Limit for one question to a server. */
const TIMEOUT_MS = 3000;

/** Returns the ports that ask real servers. */
export function systemEnsemblePorts(access: ServerAccess): EnsemblePorts {
  const { sockets, tls } = access;
  const overdue = new Set<string>();
  let hasResolved = false;
  return {
    usesTls: tls !== false,
    resolve: (name) =>
      new Promise((resolve) => {
        // If all names are slow, as behind a dead name server, giving up would help no other.
        const timer = setInterval(() => {
          if (!hasResolved) return;
          overdue.add(name.host);
          resolve(null);
        }, TIMEOUT_MS).unref();
        if (overdue.has(name.host)) resolve(null);
        void resolveServers(name).then((servers) => {
          clearInterval(timer);
          overdue.delete(name.host);
          hasResolved ||= servers !== null;
          resolve(servers);
        });
      }),
    askWord: async (address, word) => {
      if (address.address === undefined && overdue.has(address.host)) return NO_DNS_ANSWER;
      const options = { timeoutMs: TIMEOUT_MS, sockets };
      const reply = await ask(address, word, options);
      const reason = reply === '' && word === 'srvr' ? await whyRefused(address, options) : null;
      return reason === null ? reply : { kind: 'failed', reason };
    },
    askSession: (address) => askSession(address, access),
    askHttp: (address, path) => askHttp(address, path, access),
  };
}

async function askSession(address: Address, { tls }: ServerAccess): Promise<SessionFacts | null> {
  const client = await connect({
    servers: addressText(address),
    tls,
    retry: false,
    // After a restore, the first sessions wait for 3 s.
    connectTimeoutMs: 2 * TIMEOUT_MS,
    requestTimeoutMs: TIMEOUT_MS,
  }).catch(() => null);
  if (client === null) return null;
  const id = client.session?.id;
  const config = await client.getConfig().catch(() => null);
  await client.close();
  if (id === undefined) return null;
  return { idByte: id.hi >>> 24, members: config === null ? null : String(config.data ?? '') };
}

async function askHttp(
  address: Address,
  path: string,
  { sockets }: ServerAccess,
): ReturnType<EnsemblePorts['askHttp']> {
  // Commands on znodes do without these modules, which are slow to load.
  const { sendHttp } = await import('../../../../lib/io/send-http.ts');
  const { text } = await import('node:stream/consumers');
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const message = await sendHttp({ connect: () => sockets.open(address), path, signal });
    return { status: message.statusCode ?? 0, text: await text(message) };
  } catch {
    return null;
  }
}
