/** Converts between the values of the history and the JSON of the API. */
import { isUtf8 } from 'node:buffer';
import type { Int64 } from 'jute-ts';
import type { ACL, Stat } from '../../protocol/generated/data.ts';
import { int64FromHex, int64FromNumber, int64ToHex, int64ToNumber } from '../../protocol/int64.ts';
import { withoutHash } from '../../protocol/masked-acl.ts';
import type { Gap, HistoricalNode, Lifetime, Point, Reach } from '../../storage/history-types.ts';
import { ApiError } from './api-error.ts';
import type {
  ApiAclEntry,
  ApiData,
  ApiGap,
  ApiLifetime,
  ApiNode,
  ApiPoint,
  ApiReach,
  ApiStat,
  Hex,
} from './api-types.ts';

/** How much of an ACL a caller sees. */
export type AclView = 'whole' | 'masked';

export function toHex(value: Int64): Hex {
  return `0x${int64ToHex(value)}`;
}

/** @throws ApiError if the text is no zxid or session id */
export function fromHex(text: Hex): Int64 {
  const value = text.startsWith('0x') ? int64FromHex(text.slice(2)) : undefined;
  if (value !== undefined) return value;
  throw new ApiError('BAD_REQUEST', 'a zxid or session id is invalid', 'write it as in 0x1f00');
}

export function toApiData(data: Buffer | null): ApiData {
  if (data === null) return null;
  return isUtf8(data) ? { text: data.toString() } : { base64: data.toString('base64') };
}

export function fromApiData(data: ApiData): Buffer | null {
  if (data === null) return null;
  return 'text' in data ? Buffer.from(data.text) : Buffer.from(data.base64, 'base64');
}

export function toApiAcl(acl: readonly ACL[], view: AclView): ApiAclEntry[] {
  return acl.map((entry) => {
    const { perms, id } = view === 'whole' ? entry : withoutHash(entry);
    const isMasked = id.id !== entry.id.id;
    return { scheme: id.scheme, id: id.id, perms, ...(isMasked ? { isMasked } : {}) };
  });
}

/** A masked entry stays masked; check `isMasked` before writing the result. */
export function fromApiAcl(acl: readonly ApiAclEntry[]): ACL[] {
  return acl.map(({ scheme, id, perms }) => ({ perms, id: { scheme, id } }));
}

export function toApiStat(stat: Stat): ApiStat {
  return {
    czxid: toHex(stat.czxid),
    mzxid: toHex(stat.mzxid),
    pzxid: toHex(stat.pzxid),
    ctimeMs: int64ToNumber(stat.ctime),
    mtimeMs: int64ToNumber(stat.mtime),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: toHex(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
  };
}

function fromApiStat(stat: ApiStat): Stat {
  return {
    czxid: fromHex(stat.czxid),
    mzxid: fromHex(stat.mzxid),
    ctime: int64FromNumber(stat.ctimeMs),
    mtime: int64FromNumber(stat.mtimeMs),
    version: stat.version,
    cversion: stat.cversion,
    aversion: stat.aversion,
    ephemeralOwner: fromHex(stat.ephemeralOwner),
    dataLength: stat.dataLength,
    numChildren: stat.numChildren,
    pzxid: fromHex(stat.pzxid),
  };
}

export function toApiLifetime(lifetime: Lifetime): ApiLifetime {
  if (lifetime.kind !== 'ephemeral') return lifetime;
  return { kind: 'ephemeral', session: toHex(lifetime.session) };
}

export function fromApiLifetime(lifetime: ApiLifetime): Lifetime {
  if (lifetime.kind !== 'ephemeral') return lifetime;
  return { kind: 'ephemeral', session: fromHex(lifetime.session) };
}

export function toApiNode(
  { path, data, acl, stat, lifetime }: HistoricalNode,
  view: AclView,
): ApiNode {
  return {
    kind: 'node',
    path,
    data: toApiData(data),
    acl: toApiAcl(acl, view),
    stat: toApiStat(stat),
    lifetime: toApiLifetime(lifetime),
  };
}

export function fromApiNode({ path, data, acl, stat, lifetime }: ApiNode): HistoricalNode {
  return {
    path,
    data: fromApiData(data),
    acl: fromApiAcl(acl),
    stat: fromApiStat(stat),
    lifetime: fromApiLifetime(lifetime),
  };
}

export function toApiPoint({ zxid, wallMs }: Point): ApiPoint {
  return { zxid: toHex(zxid), wallMs };
}

export function toApiGap({ after, before, reason, file }: Gap): ApiGap {
  return { kind: 'gap', after: toApiPoint(after), before: toApiPoint(before), reason, file };
}

export function toApiReach({ from, changesFrom, to, gaps, limitedBy }: Reach): ApiReach {
  return {
    from: from === null ? null : toApiPoint(from),
    changesFrom: changesFrom === null ? null : toApiPoint(changesFrom),
    to: toApiPoint(to),
    gaps: gaps.map(toApiGap),
    ...(limitedBy && { limitedBy }),
  };
}
