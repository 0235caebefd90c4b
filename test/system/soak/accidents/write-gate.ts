/**
 * A proxy that passes the writes of a client one by one. So a seed, and not the scheduler, decides
 * what happens between two transactions of a command, also of one that another program runs.
 */
import { EventEmitter, once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { OpCode } from '../../../../protocol/op-code.ts';
import { HOST } from '../raw-connection.ts';

/** Without setData, which the heartbeats of a session use. */
const HELD: readonly number[] = [OpCode.delete, OpCode.multi, OpCode.setACL];
/** Offsets in a frame. The session is in the first reply. */
const [XID, OP_CODE, SESSION] = [4, 8, 12];

/**
 * Runs a client of the server at `port`, and resolves with its result and its session.
 * @param between runs before each write but the first, with the number of answered ones
 */
export async function throughGate<T>(
  port: number,
  between: (writeCount: number) => Promise<void>,
  run: (address: string) => Promise<T>,
): Promise<{ result: T; session: string }> {
  let session = '';
  let writeCount = 0;
  const gate = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: HOST, port, noDelay: true });
    const replies = new EventEmitter();
    let passed = Promise.resolve();
    const pass = async (frame: Buffer, isRequest: boolean): Promise<void> => {
      const isHeld = isRequest && HELD.includes(frame.readInt32BE(OP_CODE));
      if (isHeld && writeCount > 0) await between(writeCount);
      server.write(frame);
      if (!isHeld) return;
      writeCount += 1;
      await once(replies, String(frame.readInt32BE(XID)));
    };
    onFrames(client, (frame, kind) => {
      passed = passed
        .then(() => pass(frame, kind === 'later'))
        .catch((error) => void gate.emit('error', error));
    });
    onFrames(server, (frame, kind) => {
      if (kind === 'first') session = `0x${frame.readBigUInt64BE(SESSION).toString(16)}`;
      if (kind === 'later') replies.emit(String(frame.readInt32BE(XID)));
      client.write(frame);
    });
    // The client learns of a failure by the end of its connection.
    client.on('error', () => {}).on('close', () => server.destroy());
    server.on('error', () => {}).on('close', () => client.end());
  });
  await once(gate.listen(0, HOST), 'listening');
  try {
    const result = await new Promise<T>((resolve, reject) => {
      gate.on('error', reject);
      run(`${HOST}:${(gate.address() as AddressInfo).port}`).then(resolve, reject);
    });
    return { result, session };
  } finally {
    gate.close();
  }
}

/** HTTP and four-letter words begin with a letter, and are passed on as they come. */
function onFrames(
  socket: Socket,
  take: (frame: Buffer, kind: 'first' | 'later' | 'text') => void,
): void {
  let rest = Buffer.alloc(0);
  let kind: 'first' | 'later' | 'text' | undefined;
  socket.on('data', (chunk: Buffer) => {
    kind ??= chunk[0] === 0 ? 'first' : 'text';
    if (kind === 'text') return take(chunk, kind);
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE()) {
      const frame = rest.subarray(0, 4 + rest.readInt32BE());
      rest = rest.subarray(frame.length);
      take(frame, kind);
      kind = 'later';
    }
  });
}
