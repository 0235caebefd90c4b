import type { ConnectionOptions } from 'node:tls';
import { JuteWriter } from 'jute-ts';
import { WireClient } from '../support/wire-client.ts';

/** Opens a connection with a new session, and discards the reply to the handshake. */
export async function openSession(
  port: number,
  timeoutMs = 10_000,
  security?: ConnectionOptions,
): Promise<WireClient> {
  const client = await WireClient.open({ port }, security);
  client.send(frame(connectRequest({ timeoutMs })));
  await client.expect(() => client.totalFrames > 0);
  if (client.take().frames.length === 0) throw new Error('the handshake was not answered');
  return client;
}

/** Returns a frame: the length and the bytes. */
export function frame(body: Uint8Array): Buffer {
  const bytes = Buffer.alloc(4 + body.length);
  bytes.writeInt32BE(body.length, 0);
  bytes.set(body, 4);
  return bytes;
}

/** Returns the bytes that `write` writes. */
export function bytesOf(write: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter({
    grow: (current, used, needed) => {
      const grown = Buffer.alloc(Math.max(needed, 2 * current.length));
      current.copy(grown, 0, 0, used);
      return grown;
    },
  }).reset(Buffer.alloc(256));
  write(writer);
  return writer.buffer.subarray(0, writer.offset);
}

/** Returns a ConnectRequest with the readOnly byte, by default for a new session. */
export function connectRequest(
  options: {
    readonly timeoutMs?: number;
    readonly lastZxidSeen?: { readonly hi: number; readonly lo: number };
    readonly sessionId?: { readonly hi: number; readonly lo: number };
    readonly passwd?: Uint8Array | null;
  } = {},
): Buffer {
  return bytesOf((w) => {
    w.writeInt(0);
    w.writeLong(options.lastZxidSeen ?? { hi: 0, lo: 0 });
    w.writeInt(options.timeoutMs ?? 10_000);
    w.writeLong(options.sessionId ?? { hi: 0, lo: 0 });
    w.writeBuffer(options.passwd === undefined ? Buffer.alloc(16) : options.passwd);
    w.writeBool(false);
  });
}

/** Returns a RequestHeader and a body. */
export function request(xid: number, type: number, body: Uint8Array = Buffer.alloc(0)): Buffer {
  const header = Buffer.alloc(8);
  header.writeInt32BE(xid, 0);
  header.writeInt32BE(type, 4);
  return Buffer.concat([header, body]);
}
