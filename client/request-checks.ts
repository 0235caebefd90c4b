/** What the requests of a client accept as arguments. */
import { isCreateMode } from '../protocol/create-mode.ts';
import { isWatcherType } from '../protocol/watch-event.ts';
import {
  arrayOf,
  BOOLEAN,
  type Check,
  expecting,
  FUNCTION,
  INT32,
  isBytes,
  isRecord,
  objectOf,
  optional,
  optionsOf,
  STRING,
  switchOr,
  wholeNumber,
} from './argument-checks.ts';
import { ZXID_LIKE } from './zxid.ts';

const DATA_TYPE: Check = expecting(
  'a string, Buffer, Uint8Array or null',
  (value) => value === null || typeof value === 'string' || isBytes(value),
);

export const DATA: Check = (value, name) => {
  DATA_TYPE(value, name);
  if (typeof value === 'string' && /\p{Surrogate}/u.test(value)) {
    throw new TypeError(`${name} has a lone surrogate, which UTF-8 cannot store; pass bytes`);
  }
};

/** The id can be null for the scheme `auth`; the server rejects that for the other schemes. */
export const ACL_LIST: Check = arrayOf(
  objectOf({
    perms: INT32,
    id: objectOf({
      scheme: STRING,
      id: expecting('a string', (value) => value === null || typeof value === 'string'),
    }),
  }),
);

export const WATCHER_TYPE: Check = expecting('a value of WatcherType', (value) =>
  isWatcherType(value as number),
);

/** Also accepts the signals of another realm, as in tests with Jest. */
function isSignal(value: unknown): boolean {
  return isRecord(value) && 'aborted' in value && typeof value['addEventListener'] === 'function';
}

export const SIGNAL: Check = optional(expecting('an AbortSignal', isSignal));

const REQUEST_FIELDS = { signal: SIGNAL, retry: optional(BOOLEAN) } as const;

/** Returns `check` for options that can be missing, and that a bare signal must not replace. */
function requestOptions(check: Check): Check {
  return optional((value, name) => {
    if (isSignal(value)) throw new TypeError(`${name} must not be a signal; write { signal }`);
    check(value, name);
  });
}

/** Ignores all but objects, because `Array.prototype.map` passes an index and the array. */
function trailingOptions(fields: Readonly<Record<string, Check>>): Check {
  const check = requestOptions(optionsOf(fields));
  return (value, name) => {
    if (isRecord(value)) check(value, name);
  };
}

export const REQUEST_OPTIONS: Check = trailingOptions(REQUEST_FIELDS);

const CREATE_FIELDS = {
  mode: optional(expecting('a value of CreateMode', (value) => isCreateMode(value as number))),
  acl: optional(ACL_LIST),
  ttlMs: optional(expecting('a number', Number.isFinite)),
  withStat: optional(BOOLEAN),
} as const;

/** Returns the check of the options of a create, which can have further `fields`. */
function creation(fields: Readonly<Record<string, Check>>): Check {
  const modes = ['ephemeral', 'sequential', 'sequence', 'container', 'flags', 'createMode'];
  const checkOptions = optionsOf(
    { ...fields, ...CREATE_FIELDS },
    new Map(modes.map((name) => [name, 'mode'])),
  );
  return (value, name) => {
    checkOptions(value, name);
    const { mode, ttlMs } = value as { readonly mode?: number; readonly ttlMs?: number };
    if ((mode ?? null) === null && (ttlMs ?? 0) > 0) {
      throw new TypeError(`${name}.ttlMs has no effect; add mode: CreateMode.PERSISTENT_WITH_TTL`);
    }
  };
}

const PARENTS_FIELDS: Check = optionsOf(
  { acl: optional(ACL_LIST), container: optional(BOOLEAN), data: optional(STRING) },
  new Map([['mode', 'container']]),
);
const NO_PARENTS: Check = optional((value, name) => {
  if (value !== false) throw new TypeError(`${name} is no option of a multi; create them before`);
});

export const CREATE_OPTIONS: Check = requestOptions(
  creation({ ...REQUEST_FIELDS, parents: optional(switchOr(PARENTS_FIELDS)) }),
);
export const WATCH_OPTIONS: Check = requestOptions(
  optionsOf({ ...REQUEST_FIELDS, watch: optional(FUNCTION) }),
);
export const ADD_WATCH_OPTIONS: Check = requestOptions(
  optionsOf({ ...REQUEST_FIELDS, recursive: optional(BOOLEAN) }),
);
export const WATCH_STREAM_OPTIONS: Check = requestOptions(
  optionsOf({
    signal: SIGNAL,
    recursive: optional(BOOLEAN),
    initial: optional(BOOLEAN),
    maxBufferedCount: optional(
      expecting('a number of 1 or more', (value) => typeof value === 'number' && value >= 1),
    ),
  }),
);
export const REMOVE_WATCHES_OPTIONS: Check = requestOptions(
  optionsOf({ ...REQUEST_FIELDS, listener: optional(FUNCTION), local: optional(BOOLEAN) }),
);

export const RECONFIG_CHANGE: Check = optionsOf(
  {
    joining: optional(STRING),
    leaving: optional(STRING),
    newMembers: optional(STRING),
    fromConfig: optional(ZXID_LIKE),
  },
  new Map([
    ['joiningServers', 'joining'],
    ['leavingServers', 'leaving'],
    ['version', 'fromConfig'],
  ]),
);

/** Returns the check of a list of operations, by the checks of their kinds. */
function operations(byKind: Readonly<Record<string, Check>>): Check {
  const kinds = Object.keys(byKind);
  const checkKind = objectOf({
    kind: expecting(`one of ${kinds.join(', ')}`, (value) => kinds.includes(value as string)),
  });
  return arrayOf((value, name) => {
    checkKind(value, name);
    byKind[(value as { readonly kind: string }).kind]?.(value, name);
  });
}

/** A version that has wrapped can be written with or without a sign. */
const MIN_VERSION: Check = optional(wholeNumber(-(2 ** 31), 2 ** 32 - 1));

export const SET_ACL_OPTIONS: Check = trailingOptions({
  ...REQUEST_FIELDS,
  minAversion: MIN_VERSION,
});

export const PATHS: Check = arrayOf(STRING);

const OP_FIELDS = { kind: STRING, path: STRING } as const;
const VERSIONED_FIELDS = { ...OP_FIELDS, version: optional(INT32) } as const;

export const MULTI_OPS: Check = operations({
  create: creation({
    ...OP_FIELDS,
    data: optional(DATA),
    parents: NO_PARENTS,
    minVersion: MIN_VERSION,
  }),
  delete: optionsOf(VERSIONED_FIELDS),
  setData: optionsOf({ ...VERSIONED_FIELDS, data: DATA, minVersion: MIN_VERSION }),
  check: optionsOf(VERSIONED_FIELDS),
  raise: optionsOf({ ...OP_FIELDS, sequence: wholeNumber(0, 2 ** 31 - 1) }),
});

export const MULTI_READ_OPS: Check = operations({
  getData: objectOf(OP_FIELDS),
  getChildren: objectOf(OP_FIELDS),
});
