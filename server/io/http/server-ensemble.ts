import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Config } from '../../../config/config-type.ts';
import { allowsWord, type FourLetterWord } from '../../../config/four-letter-words.ts';
import { longestSessionTimeoutMs } from '../../../config/running-config.ts';
import { possibleClientTls } from '../../../config/secure-port.ts';
import { QuorumConfig } from '../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../election/membership/server-id.ts';
import { listenHost } from '../../../election/membership/server-line.ts';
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
import { ApiError } from '../../../subtree/api/api-error.ts';
import {
  type ActionCall,
  type AuditResult,
  actionOf,
  actionUrl,
  type Operator,
  perform,
} from '../../ops/admin/actions.ts';
import type { ConsoleParts } from '../../ops/backend/console-parts.ts';
import { ServerTree } from '../../ops/backend/server-tree.ts';
import type { Caller } from '../../ops/http/api/api-handler.ts';
import type {
  EnsembleCaller,
  EnsembleSource,
  MemberReply,
} from '../../ops/http/api/ensemble/ensemble-port.ts';
import { OUTCOME } from '../../ops/http/api/ensemble/member-actions.ts';
import { blameReply, topReply } from '../../ops/http/blame-route.ts';
import { commandReply } from '../../ops/http/commands/command-reply.ts';
import type { HttpBackend } from '../../ops/http/http-backend.ts';
import type { HttpReply } from '../../ops/http/http-message.ts';
import { ADMIN_REMEDY } from '../../ops/http/refusal-header.ts';
import { readVitals } from '../../ops/http/vitals-route.ts';
import { MemberLink, type MemberRequest } from './member-link.ts';
import { ServerAdvice } from './server-advice.ts';

export type ServerEnsembleParts = {
  readonly config: Config;
  /** Warnings about the configuration. */
  readonly warnings: () => readonly string[];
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
const LOADING: MemberReply = { status: 503, text: '' };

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
            get: (path, address) => this.#get(caller, path, address),
            perform: (call, address) => this.#perform(caller, call, address),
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

  async #get(caller: Caller, path: string, address: Address): Promise<MemberReply> {
    if (!this.#isOwn(address)) return this.#passOn(caller, { method: 'GET', path }, address);
    const { blame } = this.#parts.backend();
    if (blame === null) return LOADING;
    const { pathname, searchParams: query } = new URL(path, 'http://localhost');
    return asMemberReply(await (pathname === '/top' ? topReply : blameReply)({ query }, blame));
  }

  async #perform(caller: Caller, call: ActionCall, address: Address): Promise<MemberReply> {
    const { backend, config } = this.#parts;
    const by = operatorOf(caller);
    let reply: MemberReply = LOADING;
    if (!this.#isOwn(address)) {
      // The leader waits for the leases of a session.
      const waitMs = actionOf(call.name).target === 'session' ? longestSessionTimeoutMs(config) : 0;
      const path = actionUrl(call);
      reply = await this.#passOn(caller, { method: 'POST', path, waitMs }, address);
    } else if (backend().blame !== null) {
      const outcome = await perform(call, backend().commands, by);
      reply = asMemberReply(commandReply(call.name, outcome));
      if (outcome.audited !== undefined) return reply;
    }
    // Another member knows only the address of this server, so the caller is audited here.
    backend().commands.audit(call, by, resultOf(reply));
    return reply;
  }

  /** Sends a request with the credentials of its caller. This server's own token is never used. */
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

function operatorOf({ users, address, authorization }: Caller): Operator {
  const admin = authorization?.toLowerCase().startsWith('bearer') === true ? 'token' : 'super';
  const names = users.map((user) => user.slice(user.indexOf(':') + 1));
  return { user: [...new Set([admin, ...names])].filter((it) => it !== '').join(), ip: address };
}

function asMemberReply({ status, body }: HttpReply): MemberReply {
  return { status, text: String(body) };
}

/** A member that does not serve refuses a command with status 200. */
function resultOf(reply: MemberReply): AuditResult {
  if ('problem' in reply) return reply.isUnsent === true ? 'failure' : 'invoked';
  if (reply.status === 504) return 'invoked';
  return reply.status === 200 && parseShaped(reply.text, OUTCOME)?.error === null
    ? 'success'
    : 'failure';
}
