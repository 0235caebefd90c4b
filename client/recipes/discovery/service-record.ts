/** The JSON of curator-x-discovery's `JsonInstanceSerializer`, which Spring Cloud also uses. */
import { isRecord } from '../../argument-checks.ts';
import type { CachedTree } from '../cache/cached-tree.ts';
import { childPath } from '../requests.ts';

/** An instance of a service. `Payload` is not checked when a record is read. */
export type ServiceInstance<Payload = unknown> = {
  readonly name: string;
  readonly id: string;
  readonly address: string | null;
  readonly port: number | null;
  readonly sslPort: number | null;
  /** Any JSON value. Curator stores the Java class of an object in its field `@class`. */
  readonly payload: Payload | null;
  /** Time of the registration in ms since 1970, by the clock of the instance. */
  readonly registrationTimeUTC: number;
  /** DYNAMIC for an ephemeral record. Curator also has STATIC, PERMANENT, DYNAMIC_SEQUENTIAL. */
  readonly serviceType: string;
  /** Template of the instance's URI, such as `{scheme}://{address}:{port}`. */
  readonly uriSpec: string | null;
  /** `pick` never returns an instance that is not enabled. */
  readonly enabled: boolean;
};

/**
 * Returns the record of an instance.
 *
 * @throws TypeError for a payload that JSON cannot represent
 */
export function encodeRecord(instance: ServiceInstance): string {
  const { uriSpec, enabled } = instance;
  return JSON.stringify({
    name: instance.name,
    id: instance.id,
    address: instance.address,
    port: instance.port,
    sslPort: instance.sslPort,
    payload: instance.payload,
    registrationTimeUTC: instance.registrationTimeUTC,
    serviceType: instance.serviceType,
    uriSpec: uriSpec === null ? null : { parts: toUriParts(uriSpec) },
    // Curator omits the field by default, because releases before 2.12 fail on it (CURATOR-394).
    ...(enabled ? {} : { enabled }),
  });
}

/** Returns the instance in a znode's data; null if it is no valid record. Ignores other fields. */
export function decodeRecord<Payload>(data: Buffer | null): ServiceInstance<Payload> | null {
  const record = parseJson(new TextDecoder().decode(data ?? undefined));
  if (!isRecord(record)) return null;
  const { name, id, address = null, port = null, sslPort = null, payload = null } = record;
  const registrationTimeUTC = record['registrationTimeUTC'] ?? 0;
  const serviceType = record['serviceType'] ?? 'DYNAMIC';
  const enabled = record['enabled'] ?? true;
  const uriSpec = fromUriSpec(record['uriSpec'] ?? null);
  if (typeof name !== 'string' || typeof id !== 'string') return null;
  if (address !== null && typeof address !== 'string') return null;
  if (!isPortOrNull(port) || !isPortOrNull(sslPort) || uriSpec === undefined) return null;
  if (typeof registrationTimeUTC !== 'number' || typeof serviceType !== 'string') return null;
  if (typeof enabled !== 'boolean') return null;
  return {
    name,
    id,
    address,
    port,
    sslPort,
    payload: payload as Payload | null,
    registrationTimeUTC,
    serviceType,
    uriSpec,
    enabled,
  };
}

/** Returns the instances in the children of the tree's root, in the order of their names. */
export function decodeRecords<Payload>(tree: CachedTree): ServiceInstance<Payload>[] {
  const { path } = tree.root;
  return tree
    .children(path)
    .flatMap((name) => decodeRecord<Payload>(tree.get(childPath(path, name))?.data ?? null) ?? []);
}

type UriPart = { readonly value: string; readonly variable: boolean };

function toUriParts(template: string): UriPart[] {
  return (template.match(/\{[^{}]+\}|[^{}]+/g) ?? []).map((text) =>
    text.startsWith('{')
      ? { value: text.slice(1, -1).trim(), variable: true }
      : { value: text, variable: false },
  );
}

/** Returns undefined for a malformed value. */
function fromUriSpec(spec: unknown): string | null | undefined {
  if (spec === null) return null;
  const parts: unknown = isRecord(spec) ? spec['parts'] : undefined;
  if (!Array.isArray(parts)) return undefined;
  let template = '';
  for (const part of parts) {
    if (!isRecord(part) || typeof part['value'] !== 'string') return undefined;
    template += part['variable'] === true ? `{${part['value']}}` : part['value'];
  }
  return template;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Curator accepts every integer. */
function isPortOrNull(value: unknown): value is number | null {
  return value === null || Number.isInteger(value);
}
