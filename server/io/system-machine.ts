import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { access, constants, lstat, readFile, readlink, realpath, stat } from 'node:fs/promises';
import { createServer, isIP } from 'node:net';
import { availableParallelism } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { hasCode, unlessThrown } from '../../lib/error-code.ts';
import { whenResolverReady } from '../../lib/io/dns/system-lookup.ts';
import { readCertificate } from '../../security/tls/certificate.ts';
import { deadlinesOf } from '../../security/tls/deadlines.ts';
import { SYSTEM_NAMES } from '../../security/tls/io/certificate-hosts.ts';
import { loadTls } from '../../security/tls/io/load-tls.ts';
import { tryHandshake } from '../../security/tls/io/trial-handshake.ts';
import { fromPem } from '../../security/tls/pem.ts';
import type { TlsContext, TlsSettings } from '../../security/tls/tls-settings.ts';
import { memoryBytes } from '../../storage/io/memory-size.ts';
import type { TokenFacts } from '../ops/http/token.ts';
import {
  type ProcessResources,
  readResources,
  softLimitIn,
} from '../ops/startup/process-resources.ts';
import type {
  ListenProblem,
  OwnCertificate,
  PathFacts,
  StartMachine,
  TlsFacts,
} from '../ops/startup/start-machine.ts';
import { readTokenFile } from './http/token-file.ts';

/** Time limit for the resolution of a name. A slower name is useless for a start. */
const RESOLVE_TIMEOUT_MS = 1000;
const DISCARD_PORT = 9;

/** Provides facts about this machine, and about the permissions of this process. */
export class SystemMachine implements StartMachine {
  get userId(): number | null {
    return process.getuid?.() ?? null;
  }

  get openFileLimit(): number | null {
    // Node.js raises the soft limit to the hard one.
    return softLimitIn(readKernelFile('/proc/self/limits') ?? '', 'open files');
  }

  resources(): ProcessResources {
    return readResources({
      readText: readKernelFile,
      processorCount: availableParallelism(),
      memoryBytes: memoryBytes(),
      platform: process.platform,
      architecture: process.arch,
      nodeVersion: process.versions.node,
    });
  }

  async inspect(path: string): Promise<PathFacts> {
    try {
      const stats = await stat(path);
      const isDirectory = stats.isDirectory();
      const search = isDirectory ? constants.X_OK : 0;
      const writing = await accessProblem(path, constants.W_OK | search);
      return {
        kind: isDirectory ? 'directory' : 'file',
        isReadable: (await accessProblem(path, constants.R_OK | search)) === null,
        isWritable: writing === null,
        isOnReadOnlyDisk: writing === 'EROFS',
        owner: stats.uid,
      };
    } catch (error) {
      if (hasCode(error, 'EACCES')) return { kind: 'hidden' };
      if (!hasCode(error, 'ENOENT', 'ENOTDIR', 'ELOOP')) throw error;
      const link = await lstat(path).catch(() => null);
      if (!link?.isSymbolicLink()) return { kind: 'missing' };
      return { kind: 'dangling link', target: await readlink(path) };
    }
  }

  async isMountPoint(path: string): Promise<boolean> {
    try {
      // A rename replaces a link, and not its target.
      const full = join(await realpath(dirname(path)), basename(path));
      const mounts = await readFile('/proc/self/mountinfo', 'utf8');
      const escaped = full.replace(
        /[ \t\n\\]/g,
        (it) => `\\${it.charCodeAt(0).toString(8).padStart(3, '0')}`,
      );
      return mounts.split('\n').some((line) => line.split(' ')[4] === escaped);
    } catch {
      // Not Linux.
      return false;
    }
  }

  tryListening(host: string | null, port: number): Promise<ListenProblem | null> {
    return new Promise((resolve) => {
      const server = createServer();
      server.once('error', (error) => resolve(problemOf(error)));
      server.listen({ port, ...(host === null ? {} : { host }) }, () => {
        server.close(() => resolve(null));
      });
    });
  }

  async resolve(host: string): Promise<readonly string[]> {
    await whenResolverReady(host);
    return isIP(host) === 0 ? inTime(SYSTEM_NAMES.resolve(host), []) : [host];
  }

  async nameOf(address: string): Promise<string | null> {
    await whenResolverReady();
    return inTime(SYSTEM_NAMES.nameOf(address), null);
  }

  async sourceAddress(target: string): Promise<string | null> {
    const { createSocket } = process.getBuiltinModule('node:dgram');
    // For UDP, `connect` only chooses the route, and sends nothing.
    const socket = createSocket(isIP(target) === 6 ? 'udp6' : 'udp4');
    socket.connect(DISCARD_PORT, target);
    const address = await once(socket, 'connect').then(
      () => socket.address().address,
      () => null,
    );
    socket.close();
    return address;
  }

  readToken(path: string): TokenFacts {
    return readTokenFile(path);
  }

  async readTls(settings: TlsSettings): Promise<TlsFacts> {
    try {
      const context = await loadTls(settings);
      const { keyCount = 1 } = context;
      const own = await examineOwn(context);
      const deadlines = deadlinesOf(context);
      return { kind: 'usable', deadlines, keyCount, ...own, nowMs: Date.now() };
    } catch (error) {
      return { kind: 'unusable', reason: (error as Error).message };
    }
  }
}

/** Returns the content of a file in /proc or /sys; undefined if it cannot be read. */
function readKernelFile(path: string): string | undefined {
  // Not Linux, or the cgroup lacks the controller.
  return unlessThrown(() => readFileSync(path, 'utf8'), undefined);
}

async function examineOwn(
  context: TlsContext,
): Promise<Pick<TlsFacts & { kind: 'usable' }, 'own' | 'handshakeFailure'>> {
  const { cert, asClient } = context;
  if (cert === undefined) return {};
  const trial = await tryHandshake(context);
  if (trial.kind === 'failed') return { handshakeFailure: trial.reason };
  const shown = (side: 'server' | 'client', chain: string): OwnCertificate => ({
    certificate: readCertificate(fromPem(chain)[0]!),
    distrust: trial[side],
  });
  return {
    own: { server: shown('server', cert), client: shown('client', asClient?.cert ?? cert) },
  };
}

/** Resolves with the result of a look-up, or with `instead` if that takes too long. */
async function inTime<Result>(found: Promise<Result>, instead: Result): Promise<Result> {
  const tooLate = new AbortController();
  const timeout = delay(RESOLVE_TIMEOUT_MS, instead, { signal: tooLate.signal }).catch(
    () => instead,
  );
  const result = await Promise.race([found, timeout]);
  tooLate.abort();
  return result;
}

/** Returns the error code; null if the access is permitted. */
async function accessProblem(path: string, mode: number): Promise<string | null> {
  return access(path, mode).then(
    () => null,
    (error: NodeJS.ErrnoException) => error.code ?? '',
  );
}

function problemOf(error: Error): ListenProblem {
  if (hasCode(error, 'EADDRINUSE')) return 'in use';
  if (hasCode(error, 'EADDRNOTAVAIL')) return 'not here';
  return hasCode(error, 'EACCES', 'EPERM') ? 'not permitted' : 'impossible';
}
