/** Finds the admin tokens of the servers on this machine; see `server/ops/http/token-offer.ts`. */

import { randomUUID } from 'node:crypto';
import { constants, open, stat } from 'node:fs/promises';
import { BlockList, isIPv6 } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { Endpoint } from '../../../../client/connect-string.ts';
import type { ListeningPort } from '../../../../health/member-report.ts';
import { hasCode } from '../../../../lib/error-code.ts';
import { addressesOf } from '../../../../lib/io/listening-sockets.ts';
import { askLocalService, listLocalServices, machineMs } from '../../../../lib/io/local-service.ts';
import type { Authorize } from '../../../../lib/io/send-http.ts';
import { MAX_TOKEN_FILE_BYTES, tokenIn } from '../../../../server/ops/http/token.ts';
import {
  OFFER_PREFIX,
  parseOffer,
  type TokenOffer,
} from '../../../../server/ops/http/token-offer.ts';
import { visibleLine } from '../../../output/visible-text.ts';

/** A token, or why this user cannot have it, with the remedy. */
export type LocalToken =
  | { readonly token: string; readonly denial: null }
  | { readonly token: null; readonly denial: string | null };

/** A running server. Its offer is proven only if there is a token. */
export type LocalServer = LocalToken & { readonly offer: TokenOffer };

const NO_TOKEN: LocalToken = { token: null, denial: null };

/** Time to wait for a server that is probably the addressed one, and for any other. */
const ADDRESSED_TIMEOUT_MS = 10_000;
const OTHER_TIMEOUT_MS = 2000;
/** Limits the names that a stranger's offer makes this process resolve. */
const MAX_PORTS = 256;
/** Linux: refers to a file without opening it. Node.js has no name for it. */
const O_PATH = 0o1000_0000;

/**
 * The credentials of one connection: the explicit ones, or else the token of a local server. Create
 * them before the connection.
 */
export class ConnectionCredentials {
  readonly #explicit: string | null;
  readonly #createdMs = machineMs();
  #found: LocalToken | null = null;

  /** @param explicit value of the header Authorization; null if the user has given none */
  constructor(explicit: string | null) {
    this.#explicit = explicit;
  }

  readonly authorize: Authorize = async ({ remoteAddress, remotePort }) => {
    if (this.#explicit !== null || !remoteAddress || !remotePort) return this.#explicit;
    this.#found ??= await tokenFor(remoteAddress, remotePort, this.#createdMs);
    return this.#found.token && `Bearer ${this.#found.token}`;
  };

  get hasLocalToken(): boolean {
    return typeof this.#found?.token === 'string';
  }

  /** Why there is no token, although a local server has one; to be shown in place of a refusal. */
  get denial(): string | null {
    return this.#found?.denial ?? null;
  }
}

/** Returns the token for the first of these servers that has one. Do not send it unchecked. */
export async function tokenOfAny(endpoints: readonly Endpoint[]): Promise<LocalToken> {
  const found = endpoints.map(async ({ host, port, address = host }) =>
    Promise.all((await resolved(address)).map((it) => tokenFor(it, port, Infinity))),
  );
  return best((await Promise.all(found)).flat());
}

/** Returns the servers on this machine; with `port`, only those that claim that client port. */
export async function localServers(port?: number): Promise<readonly LocalServer[]> {
  const names = await listLocalServices(OFFER_PREFIX);
  const asked =
    port === undefined
      ? names.map((name) => ask(name, OTHER_TIMEOUT_MS))
      : names.filter((it) => it.includes(`-${port}-`)).map((it) => ask(it, ADDRESSED_TIMEOUT_MS));
  return (await Promise.all(asked)).flatMap((it) => it ?? []);
}

/** @param connectMs a time of `machineMs` at which the connection was not begun yet */
async function tokenFor(address: string, port: number, connectMs: number): Promise<LocalToken> {
  // Any user can listen on the port of a stopped member, so a local one must answer for itself.
  const isOwn = isLocal(address);
  if (isOwn === null) return NO_TOKEN;
  const matches = async ({ host, port: offered }: ListeningPort): Promise<boolean> =>
    offered === port && (host === null ? isOwn : listOf(await resolved(host))(address));
  const found = (await localServers(isOwn ? port : undefined)).map(async (server) => {
    const { own, sinceMs, members } = server.offer;
    if (isOwn && sinceMs > connectMs) return NO_TOKEN;
    const matched = await Promise.all((isOwn ? own : members).slice(0, MAX_PORTS).map(matches));
    return matched.includes(true) ? server : NO_TOKEN;
  });
  const offered = await Promise.all(found);
  if (!isOwn || new Set(offered.flatMap((it) => it.token ?? [])).size <= 1) return best(offered);
  const denial = `cannot choose the admin token: several processes on this machine claim port ${port}; pass admin.token of the server’s dataDir with --token-file`;
  return { token: null, denial };
}

function best(found: readonly LocalToken[]): LocalToken {
  return (
    found.find((it) => it.token !== null) ?? found.find((it) => it.denial !== null) ?? NO_TOKEN
  );
}

async function ask(name: string, timeoutMs: number): Promise<LocalServer | null> {
  const challenge = randomUUID();
  const claim = parseOffer((await askLocalService(name, challenge, timeoutMs)) ?? '', challenge);
  if (claim === null) return null;
  const { offer } = claim;
  try {
    const token = await readLine(offer.tokenFile);
    const salt = offer.saltFile === null ? '' : await readLine(offer.saltFile);
    if (token === null || salt === null || !claim.isSignedWith({ token, salt })) return null;
    return { offer, token, denial: null };
  } catch (error) {
    // In another container of the same pod, the path does not exist.
    if (!hasCode(error, 'EACCES', 'EPERM')) return null;
    const file = visibleLine((error as NodeJS.ErrnoException).path ?? offer.tokenFile);
    const denial = `cannot get the admin token: this user may not read ${file}; use sudo, run the command as the server’s user, or pass a copy with --token-file`;
    return { offer, token: null, denial };
  }
}

/** A stranger can have named the file, and opening a device or a FIFO has effects. */
async function readLine(path: string): Promise<string | null> {
  const reference = process.platform === 'linux' ? await open(path, O_PATH) : null;
  try {
    const stats = await (reference?.stat() ?? stat(path));
    if (!stats.isFile() || stats.size === 0 || stats.size > MAX_TOKEN_FILE_BYTES) return null;
    const flag = constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
    const file = await open(reference === null ? path : `/proc/self/fd/${reference.fd}`, flag);
    const { buffer, bytesRead } = await file
      .read(Buffer.alloc(stats.size), 0, stats.size)
      .finally(() => file.close());
    const facts = tokenIn(buffer.subarray(0, bytesRead));
    return 'token' in facts ? facts.token : null;
  } catch (error) {
    throw Object.assign(error as Error, { path });
  } finally {
    await reference?.close();
  }
}

function resolved(host: string): Promise<readonly string[]> {
  return addressesOf(host).catch(() => []);
}

/** Returns whether an address is one of this machine; null if a sandbox hides them. */
function isLocal(address: string): boolean | null {
  if (/^(::ffff:)?127\.|^::1$/.test(address)) return true;
  try {
    const interfaces = Object.values(networkInterfaces()).flatMap((it) => it ?? []);
    return listOf(interfaces.map((it) => it.address))(address);
  } catch {
    return null;
  }
}

/** Returns a test for these IP addresses, in any of their spellings. */
function listOf(addresses: readonly string[]): (address: string) => boolean {
  const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIPv6(address) ? 'ipv6' : 'ipv4');
  const list = new BlockList();
  for (const address of addresses) list.addAddress(address, familyOf(address));
  return (address) => list.check(address, familyOf(address));
}
