import { connect } from '../../../client/io/connect.ts';
import { fourLetterWord } from '../four-letter-word.ts';
import { metricShapes } from '../metric-shapes.ts';
import type { Facts } from './public-interface.ts';

/** Makes a server count a write and a read of a znode. */
export async function useServer(port: number, path = '/app'): Promise<void> {
  const client = await connect(`127.0.0.1:${port}`);
  await client.create(path);
  await client.getData(path);
  await client.close();
}

/** Reads the shape of each metric of `/metrics`, and the keys of `mntr`. */
export async function readMetrics(
  port: number,
  headers: Record<string, string> = {},
): Promise<Facts> {
  const text = await (await fetch(`http://127.0.0.1:${port}/metrics`, { headers })).text();
  const keys = (await fourLetterWord(port, 'mntr')).match(/^\S+/gm) ?? [];
  return new Map([
    ...[...metricShapes(text)].map(([name, shape]) => [name, [...shape]] as const),
    ['mntr', keys],
  ]);
}
