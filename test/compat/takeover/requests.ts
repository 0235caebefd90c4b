/** Requests of the takeover tests, and ways to send them. */
import type { JuteWriter } from 'jute-ts';
import { CreateMode, isTtl } from '../../../protocol/create-mode.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import {
  writeAuthPacket,
  writeCreateRequest,
  writeCreateTTLRequest,
  writeDeleteRequest,
  writeGetDataRequest,
  writeMultiHeader,
  writeSetACLRequest,
  writeSetDataRequest,
} from '../../../protocol/generated/proto.ts';
import { int64FromNumber } from '../../../protocol/int64.ts';
import { writeMultiEnd } from '../../../protocol/multi-codec.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { OPEN_ACL_UNSAFE } from '../../../protocol/permission.ts';
import { LONG_SESSION, WireSession } from '../../support/wire-client.ts';

export type Address = { readonly host: string; readonly port: number };

/** A request without its xid. */
export type Body = {
  readonly op: number;
  /** Description for error messages. */
  readonly what: string;
  readonly write: (w: JuteWriter) => void;
};

export type NodeToCreate = {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl?: readonly ACL[];
  /** Default: PERSISTENT. */
  readonly mode?: CreateMode;
  /** TTL in ms for the TTL modes. */
  readonly ttlMs?: number;
  /** Whether the reply contains a Stat. Such a create results in another type of txn. */
  readonly withStat?: boolean;
};

export function create(node: NodeToCreate): Body {
  const { path, data, acl = OPEN_ACL_UNSAFE, mode: flags = CreateMode.PERSISTENT } = node;
  const what = `create ${path}`;
  if (isTtl(flags)) {
    const ttl = int64FromNumber(node.ttlMs ?? 1);
    const request = { path, data, acl, flags, ttl };
    return { op: OpCode.createTTL, what, write: (w) => writeCreateTTLRequest(w, request) };
  }
  const isContainer = flags === CreateMode.CONTAINER;
  const plain = node.withStat === true ? OpCode.create2 : OpCode.create;
  const op = isContainer ? OpCode.createContainer : plain;
  return { op, what, write: (w) => writeCreateRequest(w, { path, data, acl, flags }) };
}

export function deleteNode(path: string): Body {
  const write = (w: JuteWriter): void => writeDeleteRequest(w, { path, version: -1 });
  return { op: OpCode.delete, what: `delete ${path}`, write };
}

export function setData(path: string, data: Buffer | null): Body {
  const write = (w: JuteWriter): void => writeSetDataRequest(w, { path, data, version: -1 });
  return { op: OpCode.setData, what: `setData ${path}`, write };
}

export function setAcl(path: string, acl: readonly ACL[]): Body {
  const write = (w: JuteWriter): void => writeSetACLRequest(w, { path, acl, version: -1 });
  return { op: OpCode.setACL, what: `setACL ${path}`, write };
}

export function multi(bodies: readonly Body[]): Body {
  const write = (w: JuteWriter): void => {
    for (const { op, write: writeOne } of bodies) {
      writeMultiHeader(w, { type: op, done: false, err: -1 });
      writeOne(w);
    }
    writeMultiEnd(w);
  };
  return { op: OpCode.multi, what: bodies.map(({ what }) => what).join(', '), write };
}

export function auth(scheme: string, credentials: string): Body {
  const packet = { type: 0, scheme, auth: Buffer.from(credentials) };
  return { op: OpCode.auth, what: `auth ${scheme}`, write: (w) => writeAuthPacket(w, packet) };
}

/** Returns a read of one node, for any operation with a path and optionally a watch. */
export function read(
  op:
    | typeof OpCode.getData
    | typeof OpCode.getACL
    | typeof OpCode.getChildren
    | typeof OpCode.getEphemerals
    | typeof OpCode.getAllChildrenNumber,
  path: string,
): Body {
  const hasWatch = op === OpCode.getData || op === OpCode.getChildren;
  const write = (w: JuteWriter): void => {
    if (hasWatch) writeGetDataRequest(w, { path, watch: false });
    else w.writeString(path);
  };
  return { op, what: `read ${op} of ${path}`, write };
}

/** Opens a session of the superuser, who may do everything and sees unmasked digests. */
export async function openAsSuper(address: Address): Promise<WireSession> {
  const session = await WireSession.open(address, LONG_SESSION);
  await session.get(auth('digest', 'super:test'));
  return session;
}

/**
 * Calls a function for each item, with a limited number of calls in flight, in the order of the
 * items.
 */
export async function forEachInFlight<T>(
  items: Iterable<T>,
  inFlight: number,
  action: (item: T) => Promise<unknown>,
): Promise<void> {
  const iterator = items[Symbol.iterator]();
  const work = async (): Promise<void> => {
    for (let next = iterator.next(); !next.done; next = iterator.next()) await action(next.value);
  };
  await Promise.all(Array.from({ length: inFlight }, work));
}
