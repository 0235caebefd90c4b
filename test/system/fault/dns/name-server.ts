import { createSocket } from 'node:dgram';
import { once } from 'node:events';

const [A, SRV] = [1, 33];

/** An IPv4 address, the targets of SRV records, or null for a name that does not exist. */
type Entry = string | readonly (readonly [host: string, port: number])[] | null;

/** Serves DNS on loopback. It drops the queries for all names that are not in `zone`. */
export async function startNameServer(address = '127.0.0.1'): Promise<{
  readonly zone: Map<string, Entry>;
  readonly dropped: Set<string>;
}> {
  const zone = new Map<string, Entry>();
  const dropped = new Set<string>();
  const socket = createSocket('udp4').on('message', (query, from) => {
    const labels: string[] = [];
    let at = 12;
    for (; query[at]; at += query[at]! + 1) {
      labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!));
    }
    const name = labels.join('.').toLowerCase();
    const entry = zone.get(name);
    if (entry === undefined) return void dropped.add(name);
    const type = query.readUInt16BE(at + 1);
    const records = dataOf(entry, type).map((it) => [
      ...words(0xc00c, type, 1, 0, 0, it.length),
      ...it,
    ]);
    const header = words(query.readUInt16BE(), entry ? 0x8580 : 0x8583, 1, records.length, 0, 0);
    const reply = [...header, ...query.subarray(12, at + 5), ...records.flat()];
    socket.send(Buffer.from(reply), from.port, from.address);
  });
  await once(socket.bind(53, address), 'listening');
  socket.unref();
  return { zone, dropped };
}

function dataOf(entry: Entry, type: number): number[][] {
  if (typeof entry === 'string') return type === A ? [entry.split('.').map(Number)] : [];
  if (entry === null || type !== SRV) return [];
  return entry.map(([host, port]) => [
    ...words(0, 0, port),
    ...`${host}.`.split('.').flatMap((label) => [label.length, ...Buffer.from(label)]),
  ]);
}

function words(...values: number[]): number[] {
  return values.flatMap((it) => [it >> 8, it & 0xff]);
}
