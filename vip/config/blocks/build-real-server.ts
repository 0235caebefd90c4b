import { parseIp } from '../ip-address.ts';
import type { Method, RealServer, ScriptUser, Tunnel } from '../model.ts';
import type { Section } from '../section.ts';
import { readCommand } from '../values/read-command.ts';
import { readPort } from '../values/read-service-targets.ts';
import {
  buildHealthChecks,
  type CheckDefaults,
  DELAY,
  INTERVAL,
  RETRIES,
  TIMEOUT,
} from './build-health-checks.ts';

const FORWARDINGS = ['NAT', 'DR', 'TUN'] as const;
/** Weights that the kernel accepts. */
export const WEIGHT = { min: 0, max: 65_535, otherwise: 1 };

/** What a virtual server says for all of its real servers. */
export type ServiceDefaults = {
  readonly port: number;
  readonly method: Method;
  readonly smtpAlert: boolean;
  readonly inhibitOnFailure: boolean;
  readonly weight: number;
  readonly user: ScriptUser | null;
  readonly checks: CheckDefaults;
};

/** Returns the server of a block `real_server`; null if it has no address. */
export function buildRealServer(section: Section, service: ServiceDefaults): RealServer | null {
  const { diagnostics, place, values } = section;
  const [written = '', port] = values;
  const address = parseIp(written);
  if (address === null) {
    diagnostics.warn(place, {
      what: `real_server ${written} has no valid address`,
      instead: 'it is skipped',
      remedy: 'write an address and a port',
    });
    return null;
  }
  const target = { ip: address.text, port: port === undefined ? service.port : readPort(port) };
  const command = { user: service.user, takesUser: true, diagnostics };
  return {
    ...target,
    weight: section.integer('weight', WEIGHT) ?? service.weight,
    ...readMethod(section, service.method),
    inhibitOnFailure: section.flag('inhibit_on_failure') ?? service.inhibitOnFailure,
    notifyUp: readCommand(section.last('notify_up'), command),
    notifyDown: readCommand(section.last('notify_down'), command),
    smtpAlert: section.flag('smtp_alert') ?? service.smtpAlert,
    checks: buildHealthChecks(section, {
      target,
      user: service.user,
      defaults: readCheckDefaults(section, service.checks),
    }),
    place,
  };
}

/** Returns what checks use that do not say it themselves. */
export function readCheckDefaults(section: Section, outer: CheckDefaults): CheckDefaults {
  return {
    intervalMs: section.millis('delay_loop', INTERVAL) ?? outer.intervalMs,
    connectTimeoutMs: section.millis('connect_timeout', TIMEOUT) ?? outer.connectTimeoutMs,
    retry: section.integer('retry', RETRIES) ?? outer.retry,
    delayBeforeRetryMs: section.millis('delay_before_retry', DELAY) ?? outer.delayBeforeRetryMs,
    virtualHost: section.text('virtualhost') ?? outer.virtualHost,
    warmupMs: section.millis('warmup', DELAY) ?? outer.warmupMs,
    startsBad: section.flag('alpha') ?? outer.startsBad,
  };
}

/** Returns how packets reach a server. */
export function readMethod(section: Section, otherwise: Method): Method {
  const word = section.has('lb_kind') ? 'lb_kind' : 'lvs_method';
  const forwarding = section.choice(word, FORWARDINGS, `${otherwise.forwarding} counts`);
  if (forwarding === null) return otherwise;
  const { values, rest, place } = section.last(word)!;
  const options = values.slice(1).join(' ');
  if (options === '') return { forwarding };
  const tunnel = forwarding === 'TUN' ? readTunnel(options) : null;
  if (tunnel !== null) return tunnel === 'ipip' ? { forwarding } : { forwarding, tunnel };
  section.diagnostics.warn(place, {
    what: `${word} ${rest} has invalid options`,
    instead: `${forwarding} counts without them`,
    remedy: 'write TUN type gue port 6080 [csum|remcsum], or TUN type gre [csum]',
  });
  return { forwarding };
}

/** Returns the tunnel of options such as `type gue port 6080 csum`; null if they are invalid. */
function readTunnel(options: string): Tunnel | 'ipip' | null {
  let [type, port, checksum] = ['ipip', 0, 'nocsum' as Tunnel['checksum']];
  for (const [option, ...values] of options.matchAll(/type (\S+)|port (\S+)|\S+/g)) {
    if (values[0] !== undefined) type = values[0];
    else if (values[1] !== undefined) port = readPort(values[1]);
    else if (option === 'nocsum' || option === 'csum' || option === 'remcsum') checksum = option;
    else return null;
  }
  if (type === 'gue') return port === 0 ? null : { type, port, checksum };
  if (port !== 0) return null;
  if (type === 'gre') return checksum === 'remcsum' ? null : { type, port: null, checksum };
  return type === 'ipip' && checksum === 'nocsum' ? type : null;
}
