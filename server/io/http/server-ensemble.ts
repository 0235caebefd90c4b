import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Config } from '../../../config/config-type.ts';
import { allowsWord, type FourLetterWord } from '../../../config/four-letter-words.ts';
import { possibleClientTls } from '../../../config/secure-port.ts';
import { QuorumConfig } from '../../../election/quorum-config.ts';
import { toServerId } from '../../../election/server-id.ts';
import { listenHost } from '../../../election/server-line.ts';
import { type Address, addressText, type MemberPorts } from '../../../health/address.ts';
import type { EnsemblePorts } from '../../../health/ensemble-ports.ts';
import type { EnsembleHints } from '../../../health/learned-ensemble.ts';
import {
  type ListeningPort,
  type MemberAddress,
  parseMemberReport,
} from '../../../health/member-report.ts';
import { parseShaped } from '../../../lib/json-shape.ts';
import { MEMBERS } from '../../../protocol/admin-words.ts';
import { int64FromHex } from '../../../protocol/int64.ts';
import { ApiError } from '../../../znodes/api/api-error.ts';
import type { AuditEvent, AuditOperation } from '../../audit/audit-event.ts';
import type { Caller } from '../../http/api/api-handler.ts';
import type {
  EnsembleCaller,
  EnsembleSource,
  MemberReply,
} from '../../http/api/ensemble/ensemble-port.ts';
import { OUTCOME } from '../../http/api/ensemble/member-actions.ts';
import { blameReply, topReply } from '../../http/blame-route.ts';
import { sessionEndReply } from '../../http/commands/end-session-command.ts';
import { MAINTENANCE_COMMANDS } from '../../http/commands/maintenance-commands.ts';
import type { HttpBackend } from '../../http/http-backend.ts';
import type { HttpReply, HttpRequest } from '../../http/http-message.ts';
import { ADMIN_REMEDY } from '../../http/refusal-header.ts';
import { readVitals } from '../../http/vitals-route.ts';
import type { ConsoleParts } from '../../management/console-parts.ts';
import { ServerTree } from '../../management/server-tree.ts';
import { ALL_NAMES } from '../../metrics/shown-names.ts';
import { MemberLink, type MemberRequest } from './member-link.ts';
import { ServerAdvice } from './server-advice.ts';

export type ServerEnsembleParts = {
  readonly config: Config;
  /** Warnings about the configuration. */
  readonly warnings: readonly string[];
  /** Returns the port for clients that is open: the one without TLS, if there is one. */
  readonly clientPort: () => number;
  readonly backend: () => HttpBackend;
  /** Returns null while the data is loaded. */
  readonly loaded: () => ConsoleParts | null;
};

/** What this server knows of its ensemble without asking. */
type Known = {
  readonly hints: EnsembleHints & { readonly own: NonNullable<EnsembleHints['own']> };
  readonly addresses: readonly MemberAddress[];
};

const KNOWN_MS = 500;
const END_SESSION = '/commands/end_session';
/** Operations of the audit log, by the path of their command. */
const AUDITED: ReadonlyMap<string, AuditOperation> = new Map([
  ['/commands/drain', 'drain'],
  ['/commands/undrain', 'undrain'],
  ['/commands/handover', 'handover'],
  [END_SESSION, 'endSession'],
]);

/**
 * How a server reaches its ensemble for the console. It answers for itself without a socket, and
 * asks the others only at addresses that the server lines or the members name.
 */
export class ServerEnsemble implements EnsembleSource {
  readonly name: string | null;
  readonly servers: EnsemblePorts;
  readonly #parts: ServerEnsembleParts;
  readonly #link: MemberLink;
  readonly #advice: ServerAdvice;
  #cached: { readonly known: Known; readonly atMs: number } | null = null;

  constructor(parts: ServerEnsembleParts) {
    const { config, backend } = parts;
    this.#parts = parts;
    this.#link = new MemberLink(possibleClientTls(config)?.settings ?? null);
    this.#advice = new ServerAdvice(config, parts.warnings);
    this.name = nameOf(config);
    this.servers = {
      usesTls: false,
      askSession: async () => null,
      askWord: async (address, word) =>
        this.#isOwn(address)
          ? backend().vitals.word(word as FourLetterWord)
          : this.#link.askWord(this.#portsOf(address), word),
      askHttp: async (address, path) => {
        if (this.#isOwn(address)) {
          const seconds = Number(new URL(path, 'http://localhost').searchParams.get('seconds'));
          // The routes of the console apply the whitelist for each caller.
          return {
            status: 200,
            text: JSON.stringify(readVitals(backend().vitals, seconds, () => true)),
          };
        }
        const reply = await this.#link.send(this.#portsOf(address), { method: 'GET', path });
        return 'problem' in reply ? null : reply;
      },
    };
  }

  hints(): EnsembleHints {
    return this.#known().hints;
  }

  originsOf(address: Address): readonly string[] {
    const { plain, secure } = this.#portsOf(address);
    return [
      ...(plain === null ? [] : [`http://${addressText(plain)}`]),
      ...(secure === null ? [] : [`https://${addressText(secure)}`]),
    ];
  }

  /** Only Okapi's servers tell their ports. */
  isOkapi(address: Address): boolean {
    return this.#isOwn(address) || this.#toldAt(address) !== undefined;
  }

  nowMs(): number {
    return Date.now();
  }

  pause(ms: number): Promise<void> {
    return delay(ms, undefined, { ref: false });
  }

  /** Returns what a caller may do with the members. */
  caller(caller: Caller): EnsembleCaller {
    const { config, loaded } = this.#parts;
    const { isAdmin, authorization, isSecure } = caller;
    const adminRemedy = ADMIN_REMEDY;
    const key = (): string =>
      createHash('sha256')
        .update(JSON.stringify([authorization, isSecure]))
        .digest('base64');
    return {
      admin: isAdmin
        ? {
            key: key(),
            send: (method, path, address) => this.#send(caller, { method, path }, address),
          }
        : null,
      adminRemedy,
      allowsWord: (word) => allowsWord(word, config),
      openTree: () => {
        const parts = loaded();
        if (parts !== null) return new ServerTree(parts, caller);
        throw new ApiError('UNAVAILABLE', 'the server is loading its data', 'try again later');
      },
      chroot: '',
      findings: () => {
        const name = addressText(this.#known().hints.own.address);
        const tree = loaded()?.replica.database.tree ?? null;
        return this.#advice.of(name, tree, { isAdmin, adminRemedy });
      },
    };
  }

  /**
   * Sends a request of a caller who has admin credentials. This server's own token is never used.
   */
  async #send(
    caller: Caller,
    request: Pick<MemberRequest, 'method' | 'path'>,
    address: Address,
  ): Promise<MemberReply> {
    const { pathname, searchParams: query } = new URL(request.path, 'http://localhost');
    const isOwn = this.#isOwn(address);
    // The leader waits for the leases of the session.
    const waitMs = pathname === END_SESSION ? this.#parts.config.maxSessionTimeoutMs : 0;
    const reply = isOwn
      ? await this.#answer(caller, pathname, query).then(({ status, body }) => ({
          status,
          text: String(body),
        }))
      : await this.#passOn(caller, { ...request, waitMs }, address);
    const operation = AUDITED.get(pathname);
    // Another member knows only the address of this server, so the caller is audited here. If
    // this server ends a session itself, that command writes the audit line.
    if (operation !== undefined && !(isOwn && pathname === END_SESSION)) {
      const [session, result] = [query.get('session'), resultOf(reply)];
      this.#parts.loaded()?.audit?.write({ session, ...operatorOf(caller), operation, result });
    }
    return reply;
  }

  async #passOn(
    { authorization, isSecure }: Caller,
    request: Pick<MemberRequest, 'method' | 'path' | 'waitMs'>,
    address: Address,
  ): Promise<MemberReply> {
    if (authorization === null) {
      const problem = `this login cannot be passed on to ${addressText(address)}; log in with the token or a password`;
      return { problem, isUnsent: true };
    }
    const needsTls = isSecure !== false;
    return this.#link.send(this.#portsOf(address), { ...request, authorization, needsTls });
  }

  /** Executes what another member would execute for the same request. */
  async #answer(caller: Caller, path: string, query: URLSearchParams): Promise<HttpReply> {
    const { blame, commands } = this.#parts.backend();
    if (blame === null) return { status: 503, headers: {}, body: '' };
    if (path === '/top') return topReply({ query }, blame);
    if (path === '/blame') return blameReply({ query }, blame);
    if (path === END_SESSION) {
      const session = int64FromHex(query.get('session')!.slice(2))!;
      return sessionEndReply(await commands.endSession(session, operatorOf(caller)));
    }
    const command = MAINTENANCE_COMMANDS.find(({ names }) => path === `/commands/${names[0]}`)!;
    // These commands read only the query.
    return command.run({ query } as HttpRequest, commands, ALL_NAMES);
  }

  #known(): Known {
    const nowMs = Date.now();
    if (this.#cached === null || Math.abs(nowMs - this.#cached.atMs) > KNOWN_MS) {
      this.#cached = { known: this.#readKnown(), atMs: nowMs };
    }
    return this.#cached.known;
  }

  #readKnown(): Known {
    const { config, backend, clientPort } = this.#parts;
    const { ensemble } = config;
    const ownHost =
      config.clientPort >= 0 ? config.clientPortAddress : config.secureClient?.address;
    const id = toServerId(ensemble === null ? 0 : (config.serverId ?? 0));
    const report = ensemble === null ? null : parseMemberReport(backend().vitals.word(MEMBERS));
    const members = report === null ? ensemble?.quorum : QuorumConfig.parse(report.members);
    const possible = ensemble?.declared?.lines;
    const line = (possible ?? members)?.servers.get(id);
    const host =
      line?.client?.host ?? ownHost ?? listenHost(line?.addresses[0]?.host ?? '') ?? 'localhost';
    const own = { id, address: { host: host || 'localhost', port: clientPort() } };
    if (ensemble === null || members === undefined)
      return { hints: { named: [own.address], own }, addresses: [] };
    const hints = {
      named: [own.address],
      config: members,
      ...(possible && { possible }),
      witnesses: ensemble.witnesses,
      own,
      isOfServer: true,
    };
    return { hints, addresses: report?.addresses ?? [] };
  }

  #isOwn({ host, port }: Address): boolean {
    const own = this.#known().hints.own.address;
    return host === own.host && port === own.port;
  }

  /** Returns what the member at an address has told of its ports. */
  #toldAt({ host, port }: Address): MemberAddress | undefined {
    const { hints, addresses } = this.#known();
    return addresses.find(({ id, plain, secure }) => {
      const line = (hints.possible ?? hints.config)?.servers.get(toServerId(id));
      const hosts = [plain, secure, line?.client, ...(line?.addresses ?? [])].map((it) => it?.host);
      return hosts.includes(host) && [plain?.port, secure?.port].includes(port);
    });
  }

  #portsOf(address: Address): MemberPorts {
    const told = this.#toldAt(address);
    const { clientTls, clientPort } = this.#parts.config;
    const at = (it: ListeningPort): Address => ({ host: it.host ?? address.host, port: it.port });
    // Members do not tell whether their plain port accepts TLS, too; this server's setting does.
    const shared = clientTls?.isOnClientPort === true || clientPort < 0 ? address : null;
    const lines = [...(this.#known().hints.config?.servers.values() ?? [])];
    const isOnlyTls = lines.some(
      (it) => it.client === null && it.secureClient?.port === address.port,
    );
    if (told === undefined && isOnlyTls) return { plain: null, secure: address };
    return {
      plain: told?.plain === null ? null : address,
      secure: told?.secure ? at(told.secure) : shared,
    };
  }
}

/** Returns the common beginning of the members' hosts, as `zk` for zk1 and zk2; else null. */
function nameOf({ servers }: Config): string | null {
  const names = servers.map(({ addresses }) => /^[a-z][\w-]*/i.exec(addresses[0]?.host ?? '')?.[0]);
  const stems = new Set(names.map((name) => name?.replace(/[-_]?\d+$/, '')));
  const [stem] = stems;
  return stems.size === 1 && stem !== undefined && stem !== 'localhost' ? stem : null;
}

function operatorOf({ users, address, authorization }: Caller): {
  readonly user: string;
  readonly ip: string;
} {
  const admin = authorization?.toLowerCase().startsWith('bearer') === true ? 'token' : 'super';
  const names = users.map((user) => user.slice(user.indexOf(':') + 1));
  return { user: [...new Set([admin, ...names])].filter((it) => it !== '').join(), ip: address };
}

/** A member that does not serve refuses a command with status 200. */
function resultOf(reply: MemberReply): AuditEvent['result'] {
  if ('problem' in reply) return reply.isUnsent === true ? 'failure' : 'invoked';
  if (reply.status === 504) return 'invoked';
  return reply.status === 200 && parseShaped(reply.text, OUTCOME)?.error === null
    ? 'success'
    : 'failure';
}
