/**
 * The operator actions. A row is the only declaration of an action: `/commands/<name>`, the route
 * of the console, the audit log, the reference, and the types of all callers follow from it.
 *
 * The console's types depend on this file, so it must not import the types of Node.js.
 */
import type { Int64 } from 'jute-ts';
import { int64FromHex } from '../../../protocol/int64.ts';
import { type Access, MAINTENANCE } from './access.ts';

/** The request is valid, and the state of the server does not permit it. */
const CONFLICT = 409;
const MAX_DRAIN_SECONDS = 3600;

const SESSION_ENDS = {
  ended: { fields: {}, audited: 'success' },
  unknown: { status: 404, error: 'there is no such session', audited: 'failure' },
  notLeader: {
    status: CONFLICT,
    error: 'this server does not lead, and the session is not one of its local ones',
    audited: 'failure',
  },
  unconfirmed: {
    status: 504,
    error: 'the ensemble has not confirmed the end of the session; it may still end',
    audited: 'invoked',
  },
} as const;

export const ACTIONS = {
  drain: action({
    parameters: {
      seconds: count(MAX_DRAIN_SECONDS, `a whole number up to ${MAX_DRAIN_SECONDS}`),
    },
    target: 'member',
    needs: 'ensemble',
    access: MAINTENANCE,
    audit: 'drain',
    run: ({ seconds = 10 }, { maintenance }) => ({
      fields: { clients: maintenance!.drain(1000 * seconds), seconds },
    }),
    console: {
      route: 'drain',
      parameters: ['seconds'],
      movesClients: true,
      goal: (member) => `drain ${member}`,
      done: ({ clients, seconds }, member) =>
        `${member} is drained: ${clients === 1 ? '1 client moves' : `${clients} clients move`} to other members within ${seconds} s.`,
    },
  }),

  end_session: action({
    parameters: { session: sessionId(), force: flag() },
    target: 'session',
    needs: 'serving',
    access: MAINTENANCE,
    audit: 'endSession',
    run: async ({ session, force = false }, host, by) =>
      SESSION_ENDS[await host.endSession(int64FromHex(session.slice(2))!, by, { force })],
    console: {
      route: 'end-session',
      parameters: ['session'],
      goal: (session) => `end ${session}`,
      done: (_, session) => `The session ${session} has ended.`,
    },
  }),

  handover: action({
    parameters: { to: count(Number.MAX_SAFE_INTEGER, 'the number of a server, as in ?to=2') },
    target: 'leader',
    needs: 'ensemble',
    access: MAINTENANCE,
    audit: 'handover',
    run: async ({ to = null }, { maintenance }) => {
      const result = await maintenance!.handOver(to);
      if ('refusal' in result) return { status: CONFLICT, error: result.refusal };
      return { fields: { leader_id: result.leader, ms: result.ms } };
    },
    console: {
      route: 'handover',
      parameters: ['to'],
      goal: () => 'hand over',
      done: ({ leader_id, ms }) => `Server ${leader_id} leads after ${ms} ms.`,
    },
  }),

  rebalance: action({
    parameters: {},
    target: 'leader',
    needs: 'ensemble',
    access: MAINTENANCE,
    run: async (_, { maintenance }) => {
      const result = await maintenance!.rebalance();
      if (result === null) return { status: CONFLICT, error: 'this server does not lead' };
      const { servers, target, moving } = result;
      return { fields: { servers, target, moving } };
    },
  }),

  rotate_token: action({
    parameters: {},
    target: 'leader',
    needs: 'nothing',
    access: MAINTENANCE,
    audit: 'rotateToken',
    run: async (_, host, by) => {
      const result = await host.rotateToken(by);
      if (result === 'configured') {
        const error = 'the server uses http.tokenFile; replace that file on each member';
        return { status: 400, error };
      }
      if (result === 'notLeader') {
        const why = host.maintenance?.otherLeader() ? 'does not lead' : 'has no leader';
        const error = `the token is not replaced, and remains valid: this server ${why}; only a leader of this release can replace it`;
        return { status: CONFLICT, error };
      }
      const { pending, isLocal } = result;
      // After a local rotation, the other members still accept their old tokens.
      const isComplete = pending.length === 0 && !isLocal;
      return { fields: { pending, local: isLocal }, audited: isComplete ? 'success' : 'invoked' };
    },
  }),

  undrain: action({
    parameters: {},
    target: 'member',
    needs: 'ensemble',
    access: MAINTENANCE,
    audit: 'undrain',
    run: (_, { maintenance }) => {
      maintenance!.endDrain();
      return { fields: {} };
    },
    console: {
      route: 'undrain',
      parameters: [],
      goal: (member) => `undrain ${member}`,
      done: (_, member) => `${member} accepts clients again.`,
    },
  }),
};

/**
 * The server that executes an action: any `member`, the `leader`, or for a `session` the leader or
 * the member that has it as a local session.
 */
type Target = 'member' | 'leader' | 'session';

/** A row of `ACTIONS` with the arguments `A`, whose reply has the fields `F`. */
type Action<A, F, T, O, R = string, C = string> = {
  readonly parameters: { readonly [K in keyof A]: Parameter<A[K]> };
  readonly target: T;
  /** `serving`: the server must serve clients. `ensemble`: it must also have `maintenance`. */
  readonly needs: 'nothing' | 'serving' | 'ensemble';
  readonly access: Access;
  /**
   * The operation in the audit log. The server of a console audits each action that it sends. The
   * server that executes an action audits it if the outcome has `audited`.
   */
  readonly audit?: O;
  run(args: A, host: ActionHost, by: Operator): Outcome<F> | Promise<Outcome<F>>;
  /** Offers the action in the console's API. `subject` is the member's name, or the session. */
  readonly console?: {
    /** The path below `/api/v1/`. */
    readonly route: R;
    /** The parameters that the body may have. */
    readonly parameters: readonly C[];
    /** Whether another member must accept clients, unless the body has `force`. */
    readonly movesClients?: true;
    /** Completes "cannot …". */
    goal(subject: string): string;
    /** Returns a sentence about the result. */
    done(fields: F, subject: string): string;
  };
};

type Parameter<T> = {
  readonly accepts: (value: unknown) => value is T;
  /** Converts the text in a URL. `accepts` refuses the result if the text is malformed. */
  readonly fromText: (text: string) => unknown;
  /** Completes "<name> is …" in a refusal. */
  readonly expected: string;
};

/** `invoked`: the action has not had its whole effect yet, or the server cannot tell. */
export type AuditResult = 'success' | 'failure' | 'invoked';

type Outcome<F> = { readonly audited?: AuditResult } & (
  | { readonly fields: F }
  | { readonly status: number; readonly error: string }
);

type Field = string | number | boolean | null | readonly Field[] | Fields;
export type Fields = { readonly [name: string]: Field };
type Arguments = Readonly<Record<string, unknown>>;

export type ActionName = keyof typeof ACTIONS;
export type ActionOperation = NonNullable<(typeof ACTIONS)[ActionName]['audit']>;

/** The arguments of an action. One that can be undefined can be omitted. */
export type ArgumentsOf<N extends ActionName> = Omittable<
  Parameters<(typeof ACTIONS)[N]['run']>[0]
>;
type Omittable<A> = [keyof A] extends [never]
  ? Record<string, never>
  : Partial<A> & { [K in keyof A as undefined extends A[K] ? never : K]: A[K] };

/** The fields of the reply to an action that was executed. */
export type FieldsOf<N extends ActionName> = Extract<
  Awaited<ReturnType<(typeof ACTIONS)[N]['run']>>,
  { fields: unknown }
>['fields'];

/** The bodies of the console's actions, by their routes. `server` is the name of a member. */
export type ConsoleBodies = {
  [N in ActionName as ConsoleOf<N>['route']]: Pick<
    ArgumentsOf<N>,
    ConsoleOf<N>['parameters'][number] & keyof ArgumentsOf<N>
  > &
    ((typeof ACTIONS)[N]['target'] extends 'member' ? MemberChoice : unknown);
};
type ConsoleOf<N extends ActionName> = NonNullable<(typeof ACTIONS)[N]['console']>;
type MemberChoice = { readonly server: string; readonly force?: boolean };

/** The server, as actions use it. */
export interface ActionHost {
  /**
   * Ends a session as if it had expired, and logs that. With `force`, it does not wait until no
   * server can confirm the session.
   */
  endSession(
    session: Int64,
    by: Operator,
    options?: { readonly force?: boolean },
  ): Promise<SessionEnd>;
  /** Replaces the generated admin token, and logs that. */
  rotateToken(by: Operator): Promise<TokenRotation>;
  /** Writes a line to the audit log, if the server has one and the action has an operation. */
  audit(call: ActionCall, by: Operator, result: AuditResult): void;
  /** Null while the data is loaded, and on a standalone server. */
  readonly maintenance: Maintenance | null;
}

/** Who has sent a command, for the audit log. */
export type Operator = { readonly user: string; readonly ip: string };

/** `notLeader`: only the leader ends the sessions of the ensemble. */
export type SessionEnd = 'ended' | 'unknown' | 'notLeader' | 'unconfirmed';

/**
 * `configured`: the server has `http.tokenFile`. `notLeader`: only the leader replaces a token that
 * the members share.
 */
export type TokenRotation =
  | {
      /** The servers that have not stored the new token, and may still accept the old one. */
      readonly pending: readonly number[];
      /** Whether this member has replaced a token of its own, which leaves those of the others. */
      readonly isLocal: boolean;
    }
  | 'configured'
  | 'notLeader';

/** Moves the leadership or the clients of a member, at the request of an operator. */
export interface Maintenance {
  /**
   * Makes another server lead: `to`, or any if it is null. `ms` is the time in which nobody could
   * write, at most.
   */
  handOver(
    to: number | null,
  ): Promise<{ readonly leader: number; readonly ms: number } | { readonly refusal: string }>;
  /** Moves all clients to other servers within about `overMs`. Returns their number. */
  drain(overMs: number): number;
  /** Accepts clients again. */
  endDrain(): void;
  /** Distributes the clients evenly over the members. Null if this server does not lead. */
  rebalance(): Promise<{
    readonly servers: readonly { readonly id: number; readonly clients: number }[];
    readonly target: number;
    readonly moving: number;
  }> | null;
  /** Returns null if this server leads, or has no leader. The address is null if it is unknown. */
  otherLeader(): { readonly leader_id: number; readonly leader_address: string | null } | null;
  /** Whether this server is known to follow Apache ZooKeeper. */
  followsApache(): boolean;
}

/** An action with its arguments, for code that treats all actions alike. */
export type ActionCall = { readonly name: ActionName; readonly args: Arguments };

/** Returns a call whose arguments the compiler has checked. */
export function actionCall<N extends ActionName>(name: N, args: ArgumentsOf<N>): ActionCall {
  return { name, args };
}

export const ACTION_NAMES = Object.keys(ACTIONS) as readonly ActionName[];

/** Returns the row of an action, for code that treats all actions alike. */
export function actionOf(name: ActionName): Action<Arguments, Fields, Target, ActionOperation> {
  return ACTIONS[name] as ReturnType<typeof actionOf>;
}

/** Returns the path and query with which a POST request makes a server execute an action. */
export function actionUrl({ name, args }: ActionCall): string {
  const given = Object.entries(args).filter(([, value]) => value !== undefined);
  const query = new URLSearchParams(given.map(([key, it]): [string, string] => [key, `${it}`]));
  return `/commands/${name}${given.length === 0 ? '' : `?${query}`}`;
}

/** Checks the arguments of an authorized action, and executes it on this server. */
export async function perform(
  { name, args }: ActionCall,
  host: ActionHost,
  by: Operator,
): Promise<Outcome<Fields> & { readonly fields?: Fields }> {
  const { parameters, target, needs, run } = actionOf(name);
  const { maintenance } = host;
  if (needs === 'ensemble' && maintenance === null) {
    return { status: CONFLICT, error: 'this server is alone: there is no other server' };
  }
  for (const [key, { accepts, expected }] of Object.entries(parameters)) {
    if (!accepts(args[key])) return { status: 400, error: `${key} is ${expected}` };
  }
  // A refusal names the leader, so that the caller can ask that server.
  const leader = target === 'leader' ? maintenance?.otherLeader() : null;
  const outcome = await run(args, host, by);
  if (outcome.audited !== undefined) host.audit({ name, args }, by, outcome.audited);
  const isMisdirected = leader && 'status' in outcome && outcome.status === CONFLICT;
  if (!isMisdirected) return outcome;
  if (!maintenance!.followsApache()) return { ...outcome, fields: leader };
  return {
    status: CONFLICT,
    error: needsOkapiText(name, `the leader, server ${leader.leader_id},`),
  };
}

/** Returns why the leader, or a `server` that was named for it, cannot execute an action. */
export function needsOkapiText(name: ActionName, server: string): string {
  return `cannot execute ${name}: ${server} runs Apache ZooKeeper, which lacks that command; until it is migrated, move clients or the leadership by restarting servers (docs/migration.md)`;
}

/** Infers the types of a row. */
function action<
  A,
  F extends Fields,
  T extends Target,
  O extends string = never,
  R extends string = never,
  C extends keyof A = never,
>(row: Action<A, F, T, O, R, C>): Action<A, F, T, O, R, C> {
  return row;
}

/** An optional whole number from 0 to `max`. */
function count(max: number, expected: string): Parameter<number | undefined> {
  return {
    accepts: (it): it is number | undefined =>
      it === undefined || (Number.isInteger(it) && Number(it) >= 0 && Number(it) <= max),
    fromText: (text) => (/^\d+$/.test(text) ? Number(text) : text),
    expected,
  };
}

function flag(): Parameter<boolean | undefined> {
  return {
    accepts: (it) => it === undefined || typeof it === 'boolean',
    fromText: (text) => (text === 'true' || text === 'false' ? text === 'true' : text),
    expected: 'true or false',
  };
}

function sessionId(): Parameter<string> {
  return {
    accepts: (it): it is string => typeof it === 'string' && /^0x[0-9a-f]{1,16}$/i.test(it),
    fromText: (text) => text,
    expected: 'an id, as in ?session=0x1f00',
  };
}
