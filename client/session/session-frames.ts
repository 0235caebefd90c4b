import { JuteWriter } from 'jute-ts';
import { type ConnectRequest, writeConnectRequest } from '../../protocol/client-codec.ts';
import { sizeConnectRequest } from '../../protocol/generated/proto.ts';
import { OpCode } from '../../protocol/op-code.ts';
import { Xid } from '../../protocol/watch-event.ts';
import { encodeBareFrame, setFrameXid } from '../request.ts';

/** Encodes a ping; the server replies with a header only. */
export function encodePing(): Buffer {
  const frame = encodeBareFrame(OpCode.ping);
  setFrameXid(frame, Xid.PING);
  return frame;
}

/**
 * Encodes a closeSession. The server deletes the ephemeral nodes, replies, and closes the
 * connection.
 */
export function encodeCloseSession(xid: number): Buffer {
  const frame = encodeBareFrame(OpCode.closeSession);
  setFrameXid(frame, xid);
  return frame;
}

/** Encodes the first message of a connection, the only one without a RequestHeader. */
export function encodeConnectRequest(
  request: ConnectRequest & { readonly readOnly: boolean },
): Buffer {
  const frame = Buffer.alloc(4 + sizeConnectRequest(request));
  const writer = new JuteWriter().reset(frame);
  writer.writeInt(frame.length - 4);
  writeConnectRequest(writer, request);
  return frame;
}

/** Requests whose reply is a list of names or results. */
export const LIST_REQUESTS: readonly number[] = [
  OpCode.getChildren,
  OpCode.getChildren2,
  OpCode.getEphemerals,
  OpCode.multi,
  OpCode.multiRead,
];
