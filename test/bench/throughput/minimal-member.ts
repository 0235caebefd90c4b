/**
 * A member of three with only Okapi's I/O: it forwards, proposes, logs, acknowledges, commits and
 * replies. It has no tree, sessions, checksums, limits or recovery. As in Okapi, the log is written
 * with O_DSYNC on libuv's pool, in batches, so that a slow disk cannot block the main thread. A
 * follower commits what it and the leader have on disk, without waiting for a COMMIT.
 *
 *   node minimal-member.js ID CLIENT_PORT QUORUM_PORT LOG_FILE     # member 0 leads
 *
 *   packet = int32 length, type, zxid, member, client, and the client's request in a REQUEST
 *            or a PROPOSAL
 */
import assert from 'node:assert';
import { constants, openSync, write, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { OpCode } from '../../../protocol/op-code.ts';
import { readInto } from '../../../server/io/tuning/read-buffer.ts';

const [REQUEST, PROPOSAL, ACK, COMMIT, DURABLE] = [1, 2, 3, 4, 5];
const HEADER_BYTES = 20;
/** The log wraps around in a file of zeros, so that no write allocates a block. */
const LOG_BYTES = 16 << 20;
/** Length, reply header and Stat. */
const REPLY_BYTES = 4 + 16 + 68;
const CONNECT_REPLY_BYTES = 41;
const SESSION_TIMEOUT_MS = 30_000;

const [id, clientPort, quorumPort] = process.argv.slice(2, 5).map(Number) as [
  number,
  number,
  number,
];
const logFile = process.argv[5]!;
writeFileSync(logFile, Buffer.alloc(LOG_BYTES), { flush: true });
const log = openSync(logFile, constants.O_WRONLY | constants.O_DSYNC);

const readBuffer = Buffer.allocUnsafeSlow(64 << 10);
const clients = new Map<number, Socket>();
/** The followers of the leader, or the leader of a follower. */
const peers: Socket[] = [];
const output = new Map<Socket, Buffer[]>();
/** Proposals of this member's clients that are not committed. */
const waiting: Buffer[] = [];
/** On the leader: the highest zxid on the disk of each of `peers`. */
const acked: [number, number] = [0, 0];
let unlogged: Buffer[] = [];
let [lastZxid, committedZxid, logPosition, clientCount] = [0, 0, 0, 0];
/** The highest zxid on this member's disk, and that of the leader's last DURABLE. */
let [durableZxid, releasedZxid] = [0, 0];
let isLogging = false;

function onClient(socket: Socket): void {
  const client = clientCount++;
  socket.on('close', () => clients.delete(client));
  onFrames(socket, (frame) => {
    if (!clients.has(client)) {
      clients.set(client, socket);
      const reply = frameOf(CONNECT_REPLY_BYTES);
      reply.writeInt32BE(SESSION_TIMEOUT_MS, 8);
      send(socket, reply);
      return;
    }
    const type = frame.readInt32BE(8);
    if (type === OpCode.closeSession) socket.end();
    else if (type === OpCode.setData) onRequest(packetOf(REQUEST, 0, client, frame));
    else assert.equal(type, OpCode.ping);
  });
}

function onRequest(packet: Buffer): void {
  if (id !== 0) {
    send(peers[0]!, packet);
    return;
  }
  packet.writeInt32BE(PROPOSAL, 4);
  packet.writeInt32BE(lastZxid + 1, 8);
  for (const peer of peers) send(peer, packet);
  onProposal(packet);
}

function onProposal(packet: Buffer): void {
  lastZxid = packet.readInt32BE(8);
  unlogged.push(packet);
  if (packet.readInt32BE(12) === id) waiting.push(packet);
}

function onPacket(packet: Buffer, peer: number): void {
  const [type, zxid] = [packet.readInt32BE(4), packet.readInt32BE(8)];
  if (type === REQUEST) onRequest(Buffer.from(packet));
  else if (type === PROPOSAL) onProposal(Buffer.from(packet));
  else if (type === ACK) {
    acked[peer] = zxid;
    commitMajority();
  } else if (type === DURABLE) {
    releasedZxid = zxid;
    onCommit(Math.min(releasedZxid, durableZxid));
  } else onCommit(zxid);
}

function onDurable(zxid: number): void {
  durableZxid = zxid;
  if (id !== 0) {
    send(peers[0]!, packetOf(ACK, zxid, 0));
    onCommit(Math.min(releasedZxid, durableZxid));
    return;
  }
  commitMajority();
  if (zxid <= committedZxid) return;
  releasedZxid = zxid;
  const durable = packetOf(DURABLE, zxid, 0);
  for (const peer of peers) send(peer, durable);
}

function commitMajority(): void {
  const [a, b] = acked;
  const zxid = Math.max(Math.min(a, b), Math.min(durableZxid, Math.max(a, b)));
  if (zxid === committedZxid) return;
  for (const [i, peer] of peers.entries()) {
    // Otherwise that follower commits by itself.
    if (Math.min(acked[i]!, releasedZxid) < zxid) send(peer, packetOf(COMMIT, zxid, 0));
  }
  onCommit(zxid);
}

function onCommit(zxid: number): void {
  if (zxid <= committedZxid) return;
  committedZxid = zxid;
  while (waiting.length > 0 && waiting[0]!.readInt32BE(8) <= zxid) {
    const packet = waiting.shift()!;
    const reply = frameOf(REPLY_BYTES);
    reply.writeInt32BE(packet.readInt32BE(HEADER_BYTES + 4), 4);
    const socket = clients.get(packet.readInt32BE(16));
    if (socket !== undefined) send(socket, reply);
  }
}

function startLogWrite(): void {
  const [bytes, zxid] = [joined(unlogged), lastZxid];
  unlogged = [];
  isLogging = true;
  if (logPosition + bytes.length > LOG_BYTES) logPosition = 0;
  write(log, bytes, 0, bytes.length, logPosition, (error, written) => {
    assert(error === null && written === bytes.length, 'the log must be writable');
    logPosition += written;
    isLogging = false;
    onDurable(zxid);
    afterTurn();
  });
}

let isFlushDue = false;

function afterTurn(): void {
  if (!isFlushDue) setImmediate(flush);
  isFlushDue = true;
}

function flush(): void {
  isFlushDue = false;
  // A follower's ACK precedes its replies.
  const toLeader = id === 0 ? undefined : output.get(peers[0]!);
  if (toLeader !== undefined) {
    peers[0]!.write(joined(toLeader));
    output.delete(peers[0]!);
  }
  for (const [socket, frames] of output) socket.write(joined(frames));
  output.clear();
  if (!isLogging && unlogged.length > 0) startLogWrite();
}

function send(socket: Socket, frame: Buffer): void {
  const frames = output.get(socket);
  if (frames === undefined) output.set(socket, [frame]);
  else frames.push(frame);
}

/** Calls `onFrame` with each frame and its length, which are valid only during the call. */
function onFrames(socket: Socket, onFrame: (frame: Buffer) => void): void {
  let rest: Buffer | null = null;
  const onData = (chunk: Buffer): boolean => {
    const bytes = rest === null ? chunk : Buffer.concat([rest, chunk]);
    let at = 0;
    while (at + 4 <= bytes.length && at + 4 + bytes.readInt32BE(at) <= bytes.length) {
      const end = at + 4 + bytes.readInt32BE(at);
      onFrame(bytes.subarray(at, end));
      at = end;
    }
    rest = at === bytes.length ? null : Buffer.from(bytes.subarray(at));
    afterTurn();
    return true;
  };
  socket.setNoDelay(true).on('data', onData);
  socket.on('error', () => socket.destroy());
  readInto(socket, readBuffer, (length) => onData(readBuffer.subarray(0, length)));
}

function packetOf(type: number, zxid: number, client: number, request?: Buffer): Buffer {
  const packet = frameOf(HEADER_BYTES + (request?.length ?? 0));
  packet.writeInt32BE(type, 4);
  packet.writeInt32BE(zxid, 8);
  packet.writeInt32BE(id, 12);
  packet.writeInt32BE(client, 16);
  request?.copy(packet, HEADER_BYTES);
  return packet;
}

function frameOf(bytes: number): Buffer {
  const frame = Buffer.allocUnsafe(bytes).fill(0);
  frame.writeInt32BE(bytes - 4);
  return frame;
}

function joined(parts: readonly Buffer[]): Buffer {
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
}

/** Tells the parent when this member has all its links, and accepts clients. */
function onPeer(socket: Socket): void {
  const peer = peers.length;
  onFrames(socket, (packet) => onPacket(packet, peer));
  if (peers.push(socket) < (id === 0 ? 2 : 1)) return;
  createServer(onClient).listen(clientPort, '127.0.0.1', () => process.send?.('serves'));
}

process.on('disconnect', () => process.exit());
if (id === 0) {
  createServer(onPeer).listen(quorumPort, '127.0.0.1', () => process.send?.('leads'));
} else {
  const socket = connect(quorumPort, '127.0.0.1', () => onPeer(socket));
}
