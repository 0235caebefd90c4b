import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { type Row, table } from './at-size/report.ts';
import { apache, BenchServer, OKAPI, type ServerKind } from './at-size/servers.ts';
import { record } from './samples.ts';

const HEAP_MB = 1000;

type Measure = (server: BenchServer) => Promise<number>;

/**
 * Prints one figure of new servers without data, Okapi and Apache ZooKeeper in turn. Reads
 * `--rounds`, `--dir` and `--alone` from the command line.
 */
export async function compareServers(
  title: string,
  row: Omit<Row, 'okapi' | 'other'>,
  measure: Measure,
): Promise<void> {
  const { values } = parseArgs({
    options: {
      rounds: { type: 'string', default: '7' },
      dir: { type: 'string', default: tmpdir() },
      alone: { type: 'boolean', default: false },
    },
  });
  // With it, Node.js parses all certificates of the system at each start.
  delete process.env['NODE_EXTRA_CA_CERTS'];
  const other = values.alone ? { missing: '--alone' } : apache(HEAP_MB);
  if ('missing' in other) say(`skipped: Apache ZooKeeper, for ${other.missing}`);
  const kinds = 'missing' in other ? [OKAPI] : [OKAPI, other];
  const found: Record<ServerKind['name'], number[]> = { Okapi: [], 'Apache ZooKeeper': [] };
  for (let round = 1; round <= Number(values.rounds); round++) {
    for (const kind of kinds) {
      const figure = await measureNew(kind, values.dir, measure);
      found[kind.name].push(figure);
      record([kind.name], figure);
      say(`${kind.name}, round ${round}: ${Math.round(figure)} ${row.unit}`);
    }
  }
  const figures = { okapi: found.Okapi, other: found['Apache ZooKeeper'] };
  say(table(title, ['Okapi', 'Apache ZooKeeper'], [{ ...row, ...figures }]));
}

async function measureNew(kind: ServerKind, parent: string, measure: Measure): Promise<number> {
  const directory = mkdtempSync(path.join(parent, 'okapi-bench-'));
  try {
    const server = await BenchServer.start(kind, directory, {});
    return await measure(server).finally(() => server.stop());
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
