import { addressText } from '../../../../../health/address.ts';
import { nameOf } from '../../../../../health/learned-ensemble.ts';
import { MEMBERS } from '../../../../../protocol/admin-words.ts';
import { ApiError } from '../../../../../subtree/api/api-error.ts';
import { parseQuery } from '../../../../../subtree/api/api-query.ts';
import { ACTION_NAMES, type ActionName, actionOf } from '../../../admin/actions.ts';
import type { ApiHandler, ApiHandlers, ApiRequest } from '../api-handler.ts';
import type { ApiEnsembleEvent } from '../ensemble-types.ts';
import { type BlameQuery, ClientReports } from './client-reports.ts';
import { adviceOf } from './ensemble-advice.ts';
import { ensembleJson } from './ensemble-json.ts';
import type { AskedMembers, EnsembleCaller, EnsembleSource } from './ensemble-port.ts';
import { countIn, expectParameters, sessionIdOf } from './ensemble-query.ts';
import { EnsembleWatch, seriesOf } from './ensemble-watch.ts';
import { performOnMember } from './member-actions.ts';
import { parseSessionQuery } from './session-list.ts';

/** Number of admin credentials whose reports are kept. A server has a token and a super user. */
const MAX_PROOFS = 8;
/** Seconds of the series in the first point of a stream. */
const FIRST_POINT_MS = 5000;

/** The routes about members and clients, in a server and in `okapi console`. */
export class EnsembleApi {
  readonly #source: EnsembleSource;
  readonly #callerOf: (request: ApiRequest) => EnsembleCaller;
  readonly #watch: EnsembleWatch;
  /** By the key of admin credentials, or null; the least recently used first. */
  readonly #reports = new Map<string | null, ClientReports>();

  constructor(source: EnsembleSource, callerOf: (request: ApiRequest) => EnsembleCaller) {
    this.#source = source;
    this.#callerOf = callerOf;
    this.#watch = new EnsembleWatch(source);
  }

  get handlers(): ApiHandlers {
    const watch = this.#watch;
    const actions = ACTION_NAMES.flatMap((name) => {
      const route = actionOf(name).console?.route;
      return route === undefined ? [] : [[`POST ${route}`, this.#acting(name)] as const];
    });
    return {
      'GET ensemble': this.#reading(async (query, caller) => {
        expectParameters(query, []);
        return ensembleJson(await watch.round(), this.#source, caller);
      }),
      'GET series': this.#reading(async (query) => {
        expectParameters(query, ['since']);
        const sinceMs = countIn(query, 'since', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0;
        return seriesOf(await watch.round(), sinceMs);
      }),
      'GET advice': this.#reading(async (query, caller) => {
        expectParameters(query, []);
        return adviceOf(await watch.round(), caller);
      }),
      'GET top': this.#reading(async (query, caller) => {
        expectParameters(query, ['limit']);
        const limit = countIn(query, 'limit', { min: 1, max: 200 }) ?? 10;
        return this.#reportsOf(caller).top(await watch.round(), caller, limit);
      }),
      'GET sessions': this.#reading(async (query, caller) => {
        const parsed = parseSessionQuery(query);
        return this.#reportsOf(caller).sessions(await watch.round(), caller, parsed);
      }),
      'GET session': this.#reading(async (query, caller) => {
        expectParameters(query, ['id']);
        const id = sessionIdOf(query.get('id'), 'id');
        return this.#reportsOf(caller).session(await watch.round(), caller, id);
      }),
      'GET blame': this.#reading(async (query, caller) => {
        const parsed = parseQuery('blame', ['path', 'recursive'], query) as BlameQuery;
        return this.#reportsOf(caller).blame(await watch.round(), caller, parsed);
      }),
      ...Object.fromEntries(actions),
    };
  }

  /**
   * Returns a function that gives the next line about the ensemble for one stream of events.
   *
   * @throws ApiError unless the caller has what the route `ensemble` needs
   */
  points(request: ApiRequest): () => Promise<ApiEnsembleEvent> {
    const caller = this.#callerOf(request);
    if (caller.admin === null && !caller.allowsWord(MEMBERS)) {
      const problem = 'ensemble=true needs the token, or the super user';
      throw new ApiError('NOT_ADMINISTRATOR', problem, caller.adminRemedy);
    }
    let sinceMs = this.#source.nowMs() - FIRST_POINT_MS;
    return async () => {
      const round = await this.#watch.round();
      const series = seriesOf(round, sinceMs);
      sinceMs = series.wallMs.at(-1) ?? sinceMs;
      return { kind: 'ensemble', ensemble: ensembleJson(round, this.#source, caller), series };
    };
  }

  /** Returns the other members for an administrator; none for any other caller. */
  async others(request: ApiRequest): Promise<AskedMembers> {
    const { admin } = this.#callerOf(request);
    if (admin === null) return { members: [], unreachable: [] };
    const { members, witnesses } = (await this.#watch.round()).ensemble;
    const ownId = this.#source.hints().own?.id;
    const others = members.filter(({ id }) => id !== ownId && !witnesses.has(id));
    return {
      // Credentials go only to addresses at which a member has proven its id.
      members: others.flatMap(({ address, probeResult }) =>
        address === null || probeResult === null
          ? []
          : { name: addressText(address), get: (path: string) => admin.get(path, address) },
      ),
      unreachable: others.filter(({ probeResult }) => probeResult === null).map(nameOf),
    };
  }

  #reading(read: (query: URLSearchParams, caller: EnsembleCaller) => Promise<object>): ApiHandler {
    return async (request) => ({
      kind: 'json',
      value: await read(request.query, this.#callerOf(request)),
    });
  }

  #acting(name: ActionName): ApiHandler {
    return async (request) => {
      const { admin, adminRemedy } = this.#callerOf(request);
      if (admin === null) {
        const problem = 'this needs the token, or the super user';
        throw new ApiError('NOT_ADMINISTRATOR', problem, adminRemedy);
      }
      expectParameters(request.query, []);
      this.#watch.forget();
      try {
        const round = await this.#watch.round();
        return { kind: 'json', value: await performOnMember(name, request.body, round, admin) };
      } finally {
        this.#watch.forget();
        for (const reports of this.#reports.values()) reports.forget();
      }
    };
  }

  #reportsOf({ admin }: EnsembleCaller): ClientReports {
    const key = admin?.key ?? null;
    const reports = this.#reports.get(key) ?? new ClientReports(this.#source);
    this.#reports.delete(key);
    this.#reports.set(key, reports);
    if (this.#reports.size > MAX_PROOFS) this.#reports.delete(this.#reports.keys().next().value!);
    return reports;
  }
}
