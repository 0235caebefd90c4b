import { randomBytes, randomInt } from 'node:crypto';
import { constants } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { ClientKerberos, EnsembleConfig } from '../../../config/config-type.ts';
import { expectedServers } from '../../../config/expected-servers.ts';
import { TcpNetwork } from '../../../election/io/tcp-network.ts';
import { SaslNetwork } from '../../../election/sasl/sasl-network.ts';
import { saslPeersOf } from '../../../election/sasl/sasl-peers.ts';
import type { MemberSettings } from '../../../health/member-report.ts';
import type { SrvrAnswer } from '../../../health/srvr-answer.ts';
import type { Log } from '../../../lib/log.ts';
import type { Zxid } from '../../../protocol/zxid.ts';
import type { LoginError } from '../../../security/kerberos/login-error.ts';
import type { TicketError } from '../../../security/kerberos/ticket-error.ts';
import { loadPeerKerberos, openPeerNetwork } from '../../../server/io/open-peer-network.ts';
import { SystemClock } from '../../../server/io/system-clock.ts';
import { SystemMachine } from '../../../server/io/system-machine.ts';
import { CheckpointsUnavailableError } from '../../../storage/checkpoints-unavailable-error.ts';
import { isLocalFileSystem } from '../../../storage/io/block-size.ts';
import { probePlace } from '../../../storage/io/lmdb-probe.ts';
import { memoryBytes } from '../../../storage/io/memory-size.ts';
import type { ClientEndpoint, ElectionNetworks, ToolMachine } from '../../command/disk-ports.ts';
import { CommandError } from '../../command/exit.ts';
import { askServerAt, askSettingsAt, askWordAt } from '../../connect/words/io/ask-endpoint.ts';
import { findServerProcess } from '../../io/server-process.ts';
import { askAdminServer, readJavaProcess } from './java-process.ts';

/** A running server replies at once. */
const ANSWER_TIMEOUT_MS = 2000;
/** Length of a nonce of SASL before its encoding. */
const NONCE_BYTES = 30;

/** This machine, and the permissions of this process on it. */
export class NodeMachine extends SystemMachine implements ToolMachine {
  readonly javaProcess: ToolMachine['javaProcess'] = readJavaProcess;
  readonly askAdminServer: ToolMachine['askAdminServer'] = askAdminServer;

  listener({ host, port }: ClientEndpoint): number | null {
    return findServerProcess({ host: host ?? '127.0.0.1', port }, null).pid;
  }

  get memoryBytes(): number {
    return memoryBytes();
  }

  askServer(place: ClientEndpoint): Promise<SrvrAnswer> {
    return askServerAt(place, ANSWER_TIMEOUT_MS);
  }

  async electionNetworks(ensemble: EnsembleConfig, log: Log): Promise<ElectionNetworks> {
    const { tls, sasl } = ensemble;
    const plain = new TcpNetwork();
    const once = { ...ensemble, tls: tls && { ...tls, reloadsFiles: false } };
    const opened = await openPeerNetwork(once, log).catch((error: Error) => {
      throw new CommandError(error.message);
    });
    const ports = { network: opened ?? plain, clock: new SystemClock(), log };
    const kerberos = await loadPeerKerberos(ensemble, null, log);
    const newNonce = (): string => randomBytes(NONCE_BYTES).toString('base64');
    const peers = sasl && saslPeersOf(sasl, kerberos, newNonce);
    const secured = peers === null ? ports.network : new SaslNetwork(peers, 'election', ports);
    return { secured, plain, newNonce: () => randomInt(0x1_0000_0000) };
  }

  async serviceKeyProblem(kerberos: ClientKerberos): Promise<LoginError | TicketError | null> {
    const { tryServiceKeys } = await import('../../../server/io/try-service-keys.ts');
    return tryServiceKeys(kerberos);
  }

  async peerTicketProblems(ensemble: EnsembleConfig): Promise<readonly LoginError[]> {
    const kerberos = ensemble.sasl?.kerberos ?? null;
    if (kerberos === null) return [];
    const { tryPeerTickets } = await import('../../../server/io/open-peer-kerberos.ts');
    return tryPeerTickets(kerberos, expectedServers(ensemble, { serverId: null }));
  }

  absolutePath(name: string): string {
    return path.resolve(name);
  }

  async passQuorum(place: ClientEndpoint): Promise<Zxid | null> {
    const { passQuorum } = await import('../../connect/io/pass-quorum.ts');
    return passQuorum(place);
  }

  askWord(place: ClientEndpoint, word: string): Promise<string | null> {
    return askWordAt(place, word, ANSWER_TIMEOUT_MS);
  }

  askSettings(place: ClientEndpoint): Promise<MemberSettings | null> {
    return askSettingsAt(place, ANSWER_TIMEOUT_MS);
  }

  async checkpointRefusal(dir: string): Promise<CheckpointsUnavailableError | null> {
    const isAsked = await isUnusualPlace(dir);
    for (const place of isAsked ? [tmpdir(), dir] : [tmpdir()]) {
      const found = probePlace(place);
      if (found === null) continue;
      const { problem, code } = found;
      return new CheckpointsUnavailableError({ path: dir, problem, code, stored: 'unknown' });
    }
    return null;
  }
}

/**
 * Whether a directory exists, is writable, and is on a network file system or one that is shared
 * with a host.
 */
async function isUnusualPlace(dir: string): Promise<boolean> {
  if (process.platform !== 'linux') return false;
  try {
    await access(dir, constants.W_OK | constants.X_OK);
    return !isLocalFileSystem(await statfs(dir));
  } catch {
    return false;
  }
}
