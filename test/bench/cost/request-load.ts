/**
 * Sends requests to a server in this process, for the other files of this folder: of each kind
 * `WARMING_ROUNDS`, then `COUNTED_ROUNDS`. `between` runs before and after the latter.
 */
import { spawnSync } from 'node:child_process';
import { OpCode } from '../../../protocol/op-code.ts';
import type { CreateFileDone, CreateFileOptions, WritableFile } from '../../../storage/ports.ts';
import { SimDisk } from '../../sim/disk.ts';
import { InProcessServer } from '../../sim/in-process-server.ts';
import { requestFrame } from '../../support/frames.ts';
import { Random } from '../../support/random.ts';
import {
  create,
  multi,
  type Operation,
  read,
  remove,
  setData,
} from '../../support/vectors/requests.ts';
import { COUNTED_ROUNDS, LOADS, type Load, REQUESTS_PER_ROUND } from './loads.ts';

const CONNECTIONS = 16;
/** Number of rounds until V8 has compiled all code that matters. */
const WARMING_ROUNDS = 6 * COUNTED_ROUNDS;
const DATA = 'x'.repeat(100);

/** A disk that stores nothing in files, because that would cost more than the requests. */
class DiscardingDisk extends SimDisk {
  override createFile(_path: string, _options: CreateFileOptions, done: CreateFileDone): void {
    done(null, DISCARDING_FILE);
  }
}

const DISCARDING_FILE: WritableFile = {
  write: (_bytes, _offset, _length, _position, done) => done(null),
  resize: (_bytes, done) => done(null),
  close: (done) => done(null),
};

/** Requests that a client sends at once; the tree is the same afterwards. */
const CHUNKS: Readonly<Record<Load, (i: number) => readonly Operation[]>> = {
  get: (i) => [read(OpCode.getData, `/key-${i}`)],
  set: (i) => [setData(`/key-${i}`, DATA)],
  'create and delete': (i) => [create(`/new-${i}`, { data: DATA }), remove(`/new-${i}`)],
  'multi of 10': (i) => [
    multi(
      OpCode.multi,
      Array.from({ length: 5 }, (_, k) => [
        create(`/new-${i}-${k}`, { data: DATA }),
        remove(`/new-${i}-${k}`),
      ]).flat(),
    ),
  ],
  'watch and event': (i) => [read(OpCode.getData, `/key-${i}`, true), setData(`/key-${i}`, DATA)],
};

const disk = new DiscardingDisk({ random: new Random(1) }, ['/data']);
const server = await InProcessServer.start({ disk, compacts: false });
const clients = Array.from({ length: CONNECTIONS }, () => server.session());
const [first] = clients;
const perChunk = REQUESTS_PER_ROUND / CONNECTIONS;
for (let i = 0; i < perChunk; i++) first?.request(create(`/key-${i}`, { data: DATA }));

function send(load: Load, rounds: number): void {
  const operations = Array.from({ length: perChunk }, (_, i) => CHUNKS[load](i)).flat();
  const chunk = Buffer.concat(operations.map((each, i) => requestFrame(each, i + 1)));
  for (let round = 0; round < rounds; round++) {
    for (const { connection } of clients) connection.send(chunk);
    server.settle();
    for (const { connection } of clients) connection.take();
  }
}

/**
 * A child that cannot start its program ends as a copy of this process, so valgrind writes a file
 * with all that it has counted so far.
 */
function writeCount(): void {
  spawnSync('/dev/null/no-program', { stdio: 'ignore', env: {} });
}

const between: () => unknown = globalThis.gc ?? writeCount;

// The first call compiles code, which must not count.
between();
for (const load of LOADS) {
  send(load, WARMING_ROUNDS);
  between();
  send(load, COUNTED_ROUNDS);
  between();
}
