/**
 * Commands and HTTP routes on trees of unusual shapes, at one size and at ten times that. A figure
 * is the CPU time of the command and of the server, less that on a tree of two znodes.
 *
 *   npm run bench -- tenfold
 *
 * --shapes A,B   some of: deep, names, acls, wide
 * --scale X      multiplies the sizes
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { parseArgs, promisify } from 'node:util';
import { connect, type MultiOp } from '../../client/index.ts';
import { OPEN_ACL_UNSAFE, Permission } from '../../protocol/permission.ts';
import { OKAPI_MAIN, startOkapi } from '../support/okapi-server.ts';
import { cpuMs } from './at-size/process-facts.ts';
import { record } from './samples.ts';

type Create = Omit<Extract<MultiOp, { kind: 'create' }>, 'kind'>;
type Shape = {
  readonly size: number;
  /** Returns the descendants of /app, parents first. */
  readonly nodes: (size: number) => readonly Create[];
  readonly features: readonly (keyof typeof FEATURES)[];
};
type Tools = {
  readonly okapi: (line: string) => Promise<string>;
  readonly api: (route: string, body?: object) => Promise<string>;
};

const REPORT = `data:text/javascript,process.on('exit',()=>console.error(JSON.stringify(process.cpuUsage())))`;
const MULTI_BYTES = 500_000;
const DATA = 'x'.repeat(100);

/** Each prepares the tree, and returns the work that is measured. */
const FEATURES = {
  undo: async ({ okapi }) => {
    await okapi('rm -r /app --yes');
    return () => okapi('undo /app --yes');
  },
  'cp -r':
    async ({ okapi }) =>
    () =>
      okapi('cp -r /app /copy'),
  'console import': async ({ api }) => {
    const base64 = Buffer.from(await api('download?path=/app')).toString('base64');
    return () => api('import', { file: { base64 }, path: '/imported' });
  },
} satisfies Record<string, (tools: Tools) => Promise<() => Promise<unknown>>>;

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));

const SHAPES: Readonly<Record<string, Shape>> = {
  // 3,000 znodes of this depth.
  deep: {
    size: 100,
    nodes: (depth) => [
      ...times(depth, (i) => ({ path: `/app${'/d'.repeat(i + 1)}` })),
      ...times(3000, (i) => ({ path: `/app${'/d'.repeat(depth)}/${i}` })),
    ],
    features: ['undo'],
  },
  // 1,500 names of this length.
  names: {
    size: 2000,
    nodes: (length) => times(1500, (i) => ({ path: `/app/${`${i}`.padStart(length, 'n')}` })),
    features: ['undo'],
  },
  // 30 ACLs with so many entries.
  acls: {
    size: 500,
    nodes: (count) =>
      times(30, (node) => {
        const users = times(count, (i) => ({ scheme: 'digest', id: `user${node + i}:hash` }));
        const acl = [...OPEN_ACL_UNSAFE, ...users.map((id) => ({ perms: Permission.READ, id }))];
        return { path: `/app/${node}`, acl };
      }),
    features: ['cp -r'],
  },
  wide: {
    size: 20_000,
    nodes: (count) => times(count, (i) => ({ path: `/app/${i}` })),
    features: ['console import'],
  },
};

const { values } = parseArgs({
  options: {
    shapes: { type: 'string', default: Object.keys(SHAPES).join() },
    scale: { type: 'string', default: '1' },
  },
});

async function fill(servers: string, nodes: readonly Create[]): Promise<void> {
  const client = await connect({ servers });
  const ops: MultiOp[] = [];
  let bytes = 0;
  for (const node of [{ path: '/app' } as Create, ...nodes]) {
    ops.push({ kind: 'create', data: DATA, ...node });
    bytes += node.path.length + 2 * DATA.length + 40 * (node.acl?.length ?? 0);
    if (bytes < MULTI_BYTES) continue;
    await client.multi(ops.splice(0));
    bytes = 0;
  }
  if (ops.length > 0) await client.multi(ops);
  await client.close();
}

/** Resolves with the CPU seconds of a feature on a new server. */
async function measure(feature: keyof typeof FEATURES, nodes: readonly Create[]): Promise<number> {
  const server = await startOkapi({ config: { 'http.anonymous': 'true' } });
  try {
    const address = `${server.host}:${server.port}`;
    await fill(address, nodes);
    let commandMs = 0;
    const work = await FEATURES[feature]({
      okapi: async (line) => {
        const words = ['--import', REPORT, OKAPI_MAIN, ...line.split(' '), '-s', address];
        const run = promisify(execFile)(process.execPath, words, { maxBuffer: 2 ** 28 });
        const { stdout, stderr } = await run;
        const { user, system } = JSON.parse(stderr.trim().split('\n').at(-1)!);
        commandMs += (user + system) / 1000;
        return stdout;
      },
      api: async (route, body) => {
        const reply = await fetch(`http://${address}/api/v1/${route}`, {
          headers: { authorization: 'digest bench:bench', 'content-type': 'application/json' },
          ...(body && { method: 'POST', body: JSON.stringify(body) }),
        });
        const text = await reply.text();
        assert(reply.ok, text);
        return text;
      },
    });
    const startMs = commandMs + cpuMs(server.pid);
    await work();
    return (commandMs + cpuMs(server.pid) - startMs) / 1000;
  } finally {
    await server.stop();
  }
}

for (const name of values.shapes.split(',')) {
  const shape = SHAPES[name] ?? assert.fail(`--shapes must be a list of ${Object.keys(SHAPES)}`);
  const size = Math.ceil(shape.size * Number(values.scale));
  for (const feature of shape.features) {
    const fixed = await measure(feature, [{ path: '/app/a' }]);
    const usual = (await measure(feature, shape.nodes(size))) - fixed;
    const tenfold = (await measure(feature, shape.nodes(10 * size))) - fixed;
    record([name, feature, 'usual'], usual);
    record([name, feature, 'tenfold'], tenfold);
    process.stdout.write(
      `${`${feature}, ${name}`.padEnd(22)} ${size}: ${usual.toFixed(2)} s, ${10 * size}: ${tenfold.toFixed(2)} s, × ${(tenfold / usual).toFixed(1)}\n`,
    );
  }
}
