import { HIDDEN } from '../config/given-settings.ts';
import type { ServerDifference } from './learned-ensemble.ts';

export const SAME_VALUE_REMEDY =
  'unless a rolling change is in progress, set the same value on all members';

/** Describes a setting that differs between two servers, without a full stop. */
export function differenceText({ id, reference, key, value, expected }: ServerDifference): string {
  if (value === expected) return `${key} differs between server ${id} and server ${reference}`;
  return `${key} is ${valueText(value)} on server ${id}, but ${valueText(expected)} on server ${reference}`;
}

/** Describes the value of a shared setting. */
export function valueText(value: string): string {
  if (value === HIDDEN) return 'set';
  return value === '' ? 'not set' : value;
}

/** What the commands say if `withholdsKeeperFlags`. */
export const WITHHELD_FLAGS = {
  what: 'ClickHouse gets no feature flags, because a member lacks clickhouse.enabled or has not joined since the others started',
  remedy: 'run Okapi with that key on every member, or remove a member that is gone',
} as const;
