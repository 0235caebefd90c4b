import type { JuteWriter } from 'jute-ts';
import {
  type CreateRequest,
  writeCreateRequest,
  writeGetDataRequest,
  writeMultiHeader,
  writeRequestHeader,
  writeSetDataRequest,
} from '../../../protocol/generated/proto.ts';
import { OpCode } from '../../../protocol/op-code.ts';
import { growingWriter } from '../../support/frames.ts';

/**
 * Parents of the nodes: few enough to be made in a moment, many enough for short lists of children.
 */
export const PARENT_COUNT = 500;
export const DATA_BYTES = 100;

export type Acl = CreateRequest['acl'];

const TOP = '/size';
export const OPEN_ACL: Acl = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

/**
 * The path of a node's parent. Nodes go to the parents in turn, as in a tree that has grown for a
 * while.
 */
function parentPath(node: number): string {
  return `${TOP}/p${String(node % PARENT_COUNT).padStart(4, '0')}`;
}

/** The path of a node from 0 on; it has 23 bytes. */
export function nodePath(node: number): string {
  return `${parentPath(node)}/n${String(node).padStart(10, '0')}`;
}

/** The nodes above the others, parents first. */
export function upperPaths(): readonly string[] {
  return [TOP, ...Array.from({ length: PARENT_COUNT }, (_, parent) => parentPath(parent))];
}

/** Data of a node; each `generation` is different. `bytes` is a multiple of 4. */
export function dataOf(node: number, generation: number, bytes: number = DATA_BYTES): Buffer {
  const data = Buffer.allocUnsafe(bytes);
  for (let at = 0; at < bytes; at += 4) {
    data.writeInt32LE(Math.imul(node + at, 0x9e3779b1) ^ Math.imul(generation + 1, 0x85ebca6b), at);
  }
  return data;
}

/**
 * The step-th of a series of nodes that lie anywhere in a tree of `nodes`, the same in every run.
 */
export function scatteredNode(step: number, nodes: number): number {
  // Weyl's sequence: as scattered as random numbers, and it does not come back early.
  return Math.floor(((step * 0.618_033_988_749_894_9) % 1) * nodes);
}

/** What a multi of the bench does to a node. */
export type MultiStep =
  | { readonly type: typeof OpCode.create; readonly path: string; readonly data: Buffer }
  | { readonly type: typeof OpCode.setData; readonly path: string; readonly data: Buffer };

/** Makes frames, length included; each is memory of its own. */
export class RequestEncoder {
  readonly #writer: JuteWriter = growingWriter(1 << 16);

  getData(xid: number, path: string): Buffer {
    return this.frame(xid, OpCode.getData, (writer) => {
      writeGetDataRequest(writer, { path, watch: false });
    });
  }

  setData(xid: number, path: string, data: Buffer): Buffer {
    return this.frame(xid, OpCode.setData, (writer) => {
      writeSetDataRequest(writer, { path, data, version: -1 });
    });
  }

  multi(xid: number, steps: readonly MultiStep[], acl: Acl = OPEN_ACL): Buffer {
    return this.frame(xid, OpCode.multi, (writer) => {
      for (const { type, path, data } of steps) {
        writeMultiHeader(writer, { type, done: false, err: -1 });
        if (type === OpCode.setData) writeSetDataRequest(writer, { path, data, version: -1 });
        else writeCreateRequest(writer, { path, data, acl, flags: 0 });
      }
      writeMultiHeader(writer, { type: -1, done: true, err: -1 });
    });
  }

  /** Makes a request of any type. */
  frame(xid: number, type: number, writeBody: (writer: JuteWriter) => void = () => {}): Buffer {
    const writer = this.#writer.reset(this.#writer.buffer);
    writer.writeInt(0);
    writeRequestHeader(writer, { xid, type });
    writeBody(writer);
    writer.buffer.writeInt32BE(writer.offset - 4, 0);
    return Buffer.from(writer.buffer.subarray(0, writer.offset));
  }
}
