import assert from 'node:assert/strict';
import type { RoutingEntry } from '../config/model.ts';

/**
 * Marks the routes and rules of `okapi vip`; `ip route` shows `proto 181`. The kernel deletes only
 * an entry whose protocol matches, so that an equal entry of another program stays.
 */
export const ROUTING_PROTOCOL = 181;

/** Returns the line for `ip -batch` that adds or deletes a route or a rule. */
export function routingCommand(entry: RoutingEntry, verb: RoutingEntry['verb'] | 'del'): string {
  const { kind, selector, nexthops } = entry;
  const line = [kind, verb, selector, 'protocol', ROUTING_PROTOCOL, ...nexthops].join(' ');
  assert.match(line, /^[\w .:/@+-]+$/, 'a route or rule is a single command');
  return line;
}

/** Returns a text that is the same for equal entries, and names them in the log. */
export function routingText({ kind, family, selector, nexthops }: RoutingEntry): string {
  return [`IPv${family}`, kind, selector.replace(/^unicast /, ''), ...nexthops].join(' ');
}
