/** As much of S3 as an S3Queue needs. ClickHouse 26.11 refuses the ETags of `rclone serve s3`. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

const ROW_DIGITS = 8;

/**
 * Serves files on the loopback until the test ends. Each has its number as its name and its only
 * row. Resolves with the engine of a table that reads them.
 */
export async function serveNumberedFiles(
  t: TestContext,
  { count, nameLength }: { readonly count: number; readonly nameLength: number },
): Promise<string> {
  const facts = `<Size>${ROW_DIGITS + 1}</Size><ETag>"e"</ETag><LastModified>2026-03-01T00:00:00Z</LastModified>`;
  const entries = Array.from(
    { length: count },
    (_, n) => `<Contents><Key>${`${n}`.padStart(nameLength, '0')}.csv</Key>${facts}</Contents>`,
  );
  const list = `<ListBucketResult>${entries.join('')}</ListBucketResult>`;
  const server = createServer(({ url = '' }, response) => {
    const name = /^\/files\/(\d+)\.csv/.exec(url)?.[1];
    const body = name === undefined ? list : `${name.slice(-ROW_DIGITS)}\n`;
    response.writeHead(200, { ETag: '"e"', 'Content-Length': body.length }).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return `S3Queue('http://127.0.0.1:${port}/files/*', 'test', 'test', 'CSV')`;
}
