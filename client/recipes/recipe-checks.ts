/** Checks of the arguments that all recipes have. They throw TypeErrors, as the client's do. */
import {
  BOOLEAN,
  type Check,
  expecting,
  isRecord,
  omissible,
  optionsOf,
  STRING,
} from '../argument-checks.ts';
import { checkSamePackage } from '../client-checks.ts';
import { ACL_LIST } from '../request-checks.ts';

const ANY_CLIENT: Check = expecting(
  'a client of Okapi, as `await connect(…)` returns it',
  (value) => isRecord(value) && typeof value['createWithStat'] === 'function',
);

export const CLIENT: Check = (value, name) => {
  ANY_CLIENT(value, name);
  checkSamePackage(value as object, name);
};

export const PATH: Check = (value, name) => {
  STRING(value, name);
  if (!/^\/$|^(\/(?!\.\.?(\/|$))[^/\p{Cc}]+)+$/u.test(value as string)) {
    throw new TypeError(`${name} must be a path such as /app/jobs, not ${JSON.stringify(value)}`);
  }
};

export const SIGNAL: Check = omissible(
  expecting('an AbortSignal', (value) => isRecord(value) && 'throwIfAborted' in value),
);

export const ACL_OPTION: Check = omissible(ACL_LIST);

export const FLAG: Check = omissible(BOOLEAN);

const SIGNAL_OPTIONS: Check = optionsOf({ signal: SIGNAL });

/** Checks `{ signal }`. A bare signal or a timeout would otherwise be ignored. */
export const WAIT_OPTIONS: Check = (value, name) => {
  SIGNAL_OPTIONS(value, name);
  const options = value as object;
  if ('throwIfAborted' in options) throw new TypeError(`${name} must be { signal }, not a signal`);
  const timeout = ['timeout', 'timeoutMs'].find((key) => key in options);
  if (timeout !== undefined) {
    throw new TypeError(`${name}.${timeout} is not an option; use signal: AbortSignal.timeout(ms)`);
  }
};
