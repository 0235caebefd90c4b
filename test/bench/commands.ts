/**
 * Whole processes of `okapi` and of Apache's zkCli against the same server: reading one znode, and
 * walking a large tree.
 *
 *   npm run bench -- commands --znodes 200000 [--apache]
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { connect, type MultiOp } from '../../client/index.ts';
import { findApache, startApache } from '../support/apache-server.ts';
import { startOkapi } from '../support/okapi-server.ts';

const MAIN = path.resolve(import.meta.dirname, '../../cli/main.js');
const CHILDREN = 100;
/** Prints the elapsed, user and system seconds of a command. */
const TIMED = 'TIMEFORMAT="%R %U %S"; time "$@" >/dev/null 2>&1';

const { values } = parseArgs({
  options: { znodes: { type: 'string', default: '1000000' }, apache: { type: 'boolean' } },
});
const java = findApache();
assert(java.kind === 'found', 'the comparison needs Apache ZooKeeper');
const server = await (values.apache === true ? startApache() : startOkapi());
try {
  const address = `${server.host}:${server.port}`;
  await fill(address, Number(values.znodes));
  const zkCli = [
    java.java,
    '-Xmx256m',
    '-cp',
    java.classpath,
    'org.apache.zookeeper.ZooKeeperMain',
    '-server',
    address,
  ];
  const okapi = [process.execPath, MAIN, '-s', address];
  print('command', 'elapsed s', 'CPU s', 'zkCli/this', 'by CPU');
  const get = measure('zkCli.sh get', [...zkCli, 'get', '/tree/0'], 3);
  measure('okapi get', [...okapi, 'get', '/tree/0'], 7, get);
  const walk = measure('zkCli.sh ls -R', [...zkCli, 'ls', '-R', '/tree'], 1);
  for (const name of ['find', 'du', 'export'])
    measure(`okapi ${name}`, [...okapi, name, '/tree'], 1, walk);
} finally {
  await server.stop();
}

async function fill(servers: string, count: number): Promise<void> {
  const client = await connect({ servers });
  const data = 'x'.repeat(100);
  await client.create('/tree');
  for (let parent = 0; parent * CHILDREN < count; parent++) {
    const ops = Array.from(
      { length: CHILDREN },
      (_, i): MultiOp => ({
        kind: 'create',
        path: `/tree/${parent}${i === 0 ? '' : `/node-${i}`}`,
        data,
      }),
    );
    await client.multi(ops);
  }
  await client.close();
}

type Times = { readonly elapsed: number; readonly cpu: number };

/** Prints the medians of several runs. */
function measure(name: string, command: readonly string[], runs: number, base?: Times): Times {
  const all = Array.from({ length: runs }, (): Times => {
    const { status, stderr } = spawnSync('bash', ['-c', TIMED, 'bash', ...command], {
      encoding: 'utf8',
    });
    assert.equal(status, 0, `${name} has failed`);
    const [elapsed, user, system] = stderr.split(' ').map(Number);
    return { elapsed: elapsed!, cpu: user! + system! };
  });
  const median = (key: keyof Times): number =>
    all.map((it) => it[key]).sort((a, b) => a - b)[runs >> 1]!;
  const [elapsed, cpu] = [median('elapsed'), median('cpu')];
  const ratios = base === undefined ? [] : [base.elapsed / elapsed, base.cpu / cpu];
  print(name, elapsed.toFixed(3), cpu.toFixed(3), ...ratios.map((it) => it.toFixed(1)));
  return { elapsed, cpu };
}

function print(name: string, ...cells: readonly string[]): void {
  process.stdout.write(`${name.padEnd(16)}${cells.map((it) => it.padStart(12)).join('')}\n`);
}
