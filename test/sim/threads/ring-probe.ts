import { ByteRing } from '../../../server/io/threads/byte-ring.ts';
import { RecordKind } from '../../../server/io/threads/records.ts';
import { count, fingerprint, type History } from './history.ts';
import type { Profile } from './profile.ts';
import { type Scheduler, Weight } from './scheduler.ts';

const { allocate } = ByteRing;
const { push, next, sleep } = ByteRing.prototype;
const KIND_NAMES = new Map<number, string>(
  Object.entries(RecordKind).map(([name, kind]) => [kind, name]),
);

/**
 * Gives new rings the size and position of the profile, and notes the records of all rings. Returns
 * a function that names the rings in the data of a socket thread.
 */
export function probeRings(
  { ringBytes, ringPosition }: Profile,
  scheduler: Scheduler,
  { pushed, taken, counts }: History,
): (thread: number, workerData: object) => void {
  const names = new Map<unknown, string>();
  const note = (lists: Map<string, string[]>, ring: ByteRing, record: string): void => {
    const name = names.get(ring.bytes.buffer) ?? 'unknown';
    if (!lists.has(name)) lists.set(name, []);
    lists.get(name)?.push(record);
  };
  /** Number of bytes of the records that were taken from a ring. */
  const takenBytes = new Map<ByteRing, number>();

  ByteRing.allocate = () => allocate(ringBytes, ringPosition);
  ByteRing.prototype.push = function (id, kind, source, start, end) {
    if (!push.call(this, id, kind, source, start, end)) {
      count(counts, 'ring is full');
      return false;
    }
    const content = Buffer.from(source.buffer, source.byteOffset + start, end - start);
    note(pushed, this, describe(id, kind, content));
    scheduler.countRecords(1);
    return true;
  };
  ByteRing.prototype.next = function () {
    const { start, end } = this;
    if (!next.call(this)) return false;
    // The record must stay intact while the consumer is preempted.
    scheduler.step(Weight.ATOMIC);
    note(taken, this, describe(this.id, this.kind, this.bytes.subarray(this.start, this.end)));
    scheduler.countRecords(-1);
    count(counts, `record ${KIND_NAMES.get(this.kind)}`);
    if (this.start <= start) count(counts, end + 3 < ringBytes ? 'filler' : 'exact wrap-around');
    const before = takenBytes.get(this) ?? ringPosition;
    const after = before + this.end - this.start;
    takenBytes.set(this, after);
    if (before < 2 ** 31 && after >= 2 ** 31) count(counts, 'position overflows');
    return true;
  };
  ByteRing.prototype.sleep = function () {
    const sleeps = sleep.call(this);
    count(counts, sleeps ? 'sleep' : 'record arrives before sleep');
    return sleeps;
  };
  return (thread, workerData) => {
    for (const [key, value] of Object.entries(workerData)) names.set(value, `${key} ${thread}`);
  };
}

function describe(id: number, kind: number, content: Buffer): string {
  return `${KIND_NAMES.get(kind) ?? kind} ${id} ${fingerprint(content)}`;
}
