/**
 * A server that does nearly nothing, as the limit for any server in Node.js on this machine. It
 * sends constant replies of the usual lengths. It has no tree, no sessions and no metrics, but it
 * does write changes to a file before it replies. Measure it like any other server:
 *
 *   npm run bench:empty -- 2183 /dev/shm/empty.log
 *   okapi bench 127.0.0.1:2183 --against 127.0.0.1:2182 --yes --case get,set,watches,sessions
 */
import { constants, openSync, write } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { JuteReader } from 'jute-ts';
import { readMultiRequest } from '../../protocol/multi-codec.ts';
import { OpCode } from '../../protocol/op-code.ts';

const STAT_BYTES = 68;
const DATA_BYTES = 100;
const NOTHING = Buffer.alloc(0);
const STAT = Buffer.alloc(STAT_BYTES);
const DATA_AND_STAT = Buffer.concat([int(DATA_BYTES), Buffer.alloc(DATA_BYTES), STAT]);
const ROOT = Buffer.concat([int(1), Buffer.from('/')]);
const CONNECTED = Buffer.concat([...[37, 0, 30_000, 0, 1, 16].map(int), Buffer.alloc(17)]);

const [port = '2183', file = '/dev/shm/okapi-empty.log'] = process.argv.slice(2);
const log = openSync(file, constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC);
/** Changes that are not being written yet, and what follows when they are on disk. */
let changes: Buffer[] = [];
let afterWrite: (() => void)[] = [];
let isWriting = false;
let watchers: Socket[] = [];

function int(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}

function replyOf(xid: number, body: Buffer): Buffer {
  const reply = Buffer.allocUnsafe(20 + body.length);
  reply.writeInt32BE(16 + body.length, 0);
  reply.writeInt32BE(xid, 4);
  for (let at = 8; at < 20; at += 4) reply.writeInt32BE(0, at);
  reply.set(body, 20);
  return reply;
}

/** Returns the body of the reply to the request with the body [start, end). */
function bodyOf(type: number, bytes: Buffer, start: number, end: number): Buffer {
  if (type === OpCode.getData) return DATA_AND_STAT;
  if (type === OpCode.setData || type === OpCode.exists) return STAT;
  if (type === OpCode.create) return bytes.subarray(start, start + 4 + bytes.readInt32BE(start));
  if (type === OpCode.getChildren) return int(0);
  if (type !== OpCode.multi) return NOTHING;
  const { ops } = readMultiRequest(new JuteReader().reset(bytes, start, end));
  const results = ops.flatMap((op) => [int(op.type), Buffer.alloc(5), ROOT]);
  return Buffer.concat([...results, int(-1), Buffer.of(1), int(-1)]);
}

function notify(bytes: Buffer, pathAt: number): void {
  const path = bytes.subarray(pathAt, pathAt + 4 + bytes.readInt32BE(pathAt));
  const event = replyOf(-1, Buffer.concat([int(3), int(3), path]));
  const sockets = watchers;
  watchers = [];
  afterWrite.push(() => {
    for (const socket of sockets) socket.write(event);
  });
}

function commit(change: Buffer, done: () => void): void {
  changes.push(change);
  afterWrite.push(done);
  if (isWriting) return;
  isWriting = true;
  setImmediate(writeChanges);
}

function writeChanges(): void {
  const batch = Buffer.concat(changes);
  const waiting = afterWrite;
  changes = [];
  afterWrite = [];
  write(log, batch, 0, batch.length, 0, (error) => {
    if (error !== null) throw error;
    isWriting = changes.length > 0;
    if (isWriting) writeChanges();
    for (const done of waiting) done();
  });
}

/** Replies to the whole requests in `bytes`, and returns the rest. */
function answer(socket: Socket, bytes: Buffer): Buffer {
  const replies: Buffer[] = [];
  let isChange = false;
  let closes = false;
  let at = 0;
  while (at + 4 <= bytes.length && at + 4 + bytes.readInt32BE(at) <= bytes.length) {
    const end = at + 4 + bytes.readInt32BE(at);
    const type = bytes.readInt32BE(at + 8);
    if (type === OpCode.getData && bytes[end - 1] === 1) watchers.push(socket);
    if (type === OpCode.setData && watchers.length > 0) notify(bytes, at + 12);
    closes = type === OpCode.closeSession;
    isChange ||= closes || type === OpCode.setData || type === OpCode.create;
    replies.push(replyOf(bytes.readInt32BE(at + 4), bodyOf(type, bytes, at + 12, end)));
    at = end;
  }
  const send = (): void => {
    socket.write(replies.length === 1 ? replies[0]! : Buffer.concat(replies));
    if (closes) socket.destroy();
  };
  if (isChange) commit(bytes, send);
  else if (at > 0) send();
  return at === bytes.length ? NOTHING : bytes.subarray(at);
}

createServer({ noDelay: true }, (socket) => {
  /** Null before the handshake. */
  let rest: Buffer | null = null;
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    if (rest !== null) {
      rest = answer(socket, rest.length === 0 ? chunk : Buffer.concat([rest, chunk]));
    } else if (chunk[0] === 0) {
      rest = NOTHING;
      commit(chunk, () => socket.write(CONNECTED));
    } else {
      // A four-letter word.
      socket.destroy();
    }
  });
}).listen({ host: '127.0.0.1', port: Number(port), backlog: 4096 });
