import { OpCode } from '../../protocol/op-code.ts';
import { fourLetterWord } from './four-letter-word.ts';
import { encodeRequest, FLAGS_PATH } from './keeper-requests.ts';
import { until } from './until.ts';
import { read } from './vectors/requests.ts';
import { WireSession } from './wire-client.ts';

/** Children that `sendLargeMulti` creates. Together they exceed 16 MiB. */
export const LARGE_MULTI_CHILDREN = 4200;

/** Creates a znode and its children with one multi, as ClickHouse would. Resolves with the code. */
export async function sendLargeMulti(port: number, path: string): Promise<number> {
  await until(async () => (await fourLetterWord(port, 'ftfl')).includes('\t1'));
  const children = Array.from({ length: LARGE_MULTI_CHILDREN }, (_, n) => `${path}/${n}`);
  const ops = [path, ...children].map(
    (each) => ({ kind: 'create', path: each, data: each.padEnd(4000, '.') }) as const,
  );
  const raw = await WireSession.open({ port }, { timeoutMs: 120_000 });
  try {
    await raw.ask(read(OpCode.getData, FLAGS_PATH));
    return (await raw.ask(encodeRequest({ kind: 'multi', ops }))).err;
  } finally {
    raw.disconnect();
  }
}
