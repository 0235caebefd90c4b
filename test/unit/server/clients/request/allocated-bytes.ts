/**
 * Prints how many bytes of V8's heap a server allocates for each request, as JSON. Must run with a
 * young generation that is never collected meanwhile; see `allocations.slow.test.ts`.
 */
import assert from 'node:assert/strict';
import { JuteWriter } from 'jute-ts';
import { writeConnectRequest } from '../../../../../protocol/client-codec.ts';
import { INT64_ZERO } from '../../../../../protocol/int64.ts';
import { OpCode } from '../../../../../protocol/op-code.ts';
import type { Transport, TransportHandler } from '../../../../../server/ports.ts';
import { InProcessServer } from '../../../../sim/in-process-server.ts';
import { create, type Operation, read, setData } from '../../../../support/vectors/requests.ts';

const NODE_COUNT = 100;
const REQUESTS_PER_TURN = 500;
const TURNS = 40;
/** Turns before the measurement, in which V8 compiles the code. */
const WARM_UP_TURNS = 100;

const server = await InProcessServer.start({ compacts: false });
let sentBytes = 0;
const transport: Transport = {
  remoteAddress: '127.0.0.1',
  remotePort: 1,
  write: (bytes, done) => {
    sentBytes += bytes.length;
    done();
  },
  pause: () => {},
  resume: () => {},
  end: () => {},
  destroy: () => {},
};

function frameOf(write: (writer: JuteWriter) => void): Buffer {
  const writer = new JuteWriter().reset(Buffer.alloc(256));
  writer.writeInt(0);
  write(writer);
  writer.buffer.writeInt32BE(writer.offset - 4, 0);
  return writer.buffer.subarray(0, writer.offset);
}

function requests(operation: (index: number) => Operation, count = REQUESTS_PER_TURN): Buffer {
  return Buffer.concat(
    Array.from({ length: count }, (_, i) =>
      frameOf((writer) => {
        writer.writeInt(i + 1);
        const { op, write } = operation(i);
        writer.writeInt(op);
        write(writer);
      }),
    ),
  );
}

function run(handler: TransportHandler, chunk: Buffer, turns: number): number {
  const before = process.memoryUsage().heapUsed;
  for (let turn = 0; turn < turns; turn += 1) {
    handler.onData(chunk);
    server.settle();
  }
  return process.memoryUsage().heapUsed - before;
}

const handler = server.peer.accept(transport);
assert(handler !== undefined);
handler.onData(
  frameOf((writer) =>
    writeConnectRequest(writer, {
      protocolVersion: 0,
      lastZxidSeen: INT64_ZERO,
      timeOut: 30_000,
      sessionId: INT64_ZERO,
      passwd: Buffer.alloc(16),
      readOnly: false,
    }),
  ),
);
server.settle();
run(
  handler,
  requests((i) => create(`/node-${i}`), NODE_COUNT),
  1,
);
const DATA = 'x'.repeat(100);
const operations: Readonly<Record<string, (index: number) => Operation>> = {
  getData: (i) => read(OpCode.getData, `/node-${i % NODE_COUNT}`),
  setData: (i) => setData(`/node-${i % NODE_COUNT}`, DATA),
};
const allocated: Record<string, number> = {};
for (const [name, operation] of Object.entries(operations)) {
  const chunk = requests(operation);
  run(handler, chunk, WARM_UP_TURNS);
  global.gc?.();
  sentBytes = 0;
  const bytes = run(handler, chunk, TURNS);
  assert(sentBytes > TURNS * REQUESTS_PER_TURN * 20, 'every request has a reply');
  allocated[name] = Math.round(bytes / (TURNS * REQUESTS_PER_TURN));
}
process.stdout.write(JSON.stringify(allocated));
process.exit();
