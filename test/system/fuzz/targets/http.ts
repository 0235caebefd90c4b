import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { OPEN_ACL_UNSAFE } from '../../../../protocol/permission.ts';
import { ServerTree } from '../../../../server/ops/backend/server-tree.ts';
import { treeRoutes } from '../../../../server/ops/http/api/tree/tree-routes.ts';
import {
  parseTarget,
  parseUndoRequest,
} from '../../../../server/ops/http/api/undo/undo-request.ts';
import type { HttpRequest } from '../../../../server/ops/http/http-message.ts';
import { ExportWriter } from '../../../../subtree/transfer/export-writer.ts';
import { request } from '../../../unit/server/ops/http/http-request.ts';
import { simRouter, TOKEN } from '../../../unit/server/ops/http/sim-router.ts';
import { type Entry, inChunks, shared, type Target } from '../target.ts';
import { assertUnharmed, startServer } from './sim-server.ts';

/** Limit of Node.js for the head of a request, and ours for a body that changes nothing. */
const SMALL_BYTES = 16 * 1024;
const LARGE_BYTES = 4 * 2 ** 20;
/** Any password reaches the parsers of changes. With the token, they also have an effect. */
const HEADERS = {
  host: 'localhost',
  authorization: `Bearer ${TOKEN}`,
  'content-type': 'application/json',
};

const TARGETS = [
  ...['/readyz', '/vitals', '/ui/', '/commands', '/commands/stmk?traceMask=1', '/commands/stats'],
  ...[
    'history?path=/a&recursive=true&since=1h30m&until=2020-01-02T03:04:05.6%2B01:00&kinds=set,acls',
    'history?path=/a&before=0x5,0x1@0x2,0x3&session=0x1&limit=5',
    'changes?path=/a&session=0x1&firstZxid=0x1&lastZxid=0x2',
    'export?path=/a&at=0x2&depth=1',
    'node?path=/a',
    'children?path=/a&filter=b&after=a&limit=2',
    'table?path=/a&sort=size&descending=1',
    'search?path=/&name=*b&text=ex',
    'sizes?path=/',
    'download?path=/a',
  ].map((it) => `/api/v1/${it}`),
];
const HEADS = [
  ...['digest ann:x', 'Basic YW5uOng=', `Bearer ${TOKEN}`].map((it) => `authorization: ${it}`),
  'host: [::1]:2181\norigin: http://[::1]:2181\nsec-fetch-site: same-origin\nuser-agent: Mozilla/5.0',
];
const acl = [
  { scheme: 'ip', id: '10.0.0.0/8', perms: 1 },
  { scheme: 'world', id: 'anyone', perms: 31 },
];
const EDITS = [
  { op: 'create', path: '/c/d', data: { text: 'x' }, acl, parents: true, sequential: true },
  { op: 'create', path: '/e', mode: 'ttl', ttlMs: 5 },
  { op: 'set', path: '/a', version: 0, data: { base64: 'AA==' } },
  { op: 'acl', path: '/a', version: 0, acl, recursive: true },
  { op: 'delete', path: '/a/b', version: 0, recursive: true, count: 1 },
];

/**
 * What follows the HTTP parser of Node.js: the router and the API, on the tree of a whole server.
 */
export function httpTarget(): Target {
  const forReads = shared(1000, startRouter);
  const post = (route: string, maxBytes: number, bodies: readonly object[]): Entry => {
    // Changes use up the znodes that the seeds need.
    const withRouter = shared(maxBytes === LARGE_BYTES ? 30 : 1000, startRouter);
    const run = (input: Buffer): Promise<boolean> => {
      const body = (async function* () {
        yield* inChunks(input);
      })();
      return withRouter((ask) => ask({ method: 'POST', path: `/api/v1/${route}`, body }));
    };
    return { name: `body of ${route}`, format: 'json', maxBytes, seeds: bodies.map(toJson), run };
  };
  const file = exportedFile();
  const importing = post('import', LARGE_BYTES, [
    { file: { text: file }, path: '/a', existing: 'overwrite', acls: false, dryRun: false },
  ]);
  const inHead = { format: 'bytes', maxBytes: SMALL_BYTES } as const;
  return {
    sources:
      /^(server\/ops\/http\/(cred|foreign|api\/(json|logins|undo\/undo-req))|subtree\/(api\/api-query|transfer\/export-[clr]|write\/edits)|lib\/text\/moment)/,
    entries: [
      {
        ...inHead,
        name: 'path and query',
        seeds: TARGETS.map((it) => Buffer.from(it)),
        run(input) {
          const [path = '', ...rest] = input.toString('latin1').split('?');
          return forReads((ask) => ask({ path, query: new URLSearchParams(rest.join('?')) }));
        },
      },
      {
        ...inHead,
        name: 'headers',
        seeds: HEADS.map((it) => Buffer.from(it)),
        run(input) {
          const lines = [...input.toString('latin1').matchAll(/^([\w-]+): (.*)/gm)];
          const headers = { ...HEADERS, ...Object.fromEntries(lines.map((it) => it.slice(1))) };
          return forReads(async (ask) => {
            await ask({ path: '/commands/stat_reset', headers });
            return ask({ path: '/api/v1/me', headers });
          });
        },
      },
      post('login', SMALL_BYTES, [{ user: 'ann', password: 'x' }, { token: TOKEN }]),
      post('undo/plan', SMALL_BYTES, [{ path: '/a', to: '5m', deletedBy: '0x1', until: '0x2' }]),
      post('undo', LARGE_BYTES, [
        { path: '/a', row: '0x2', fingerprint: 'f', partial: true },
        { path: '/a', to: '2020-01-02T03:04Z', fingerprint: 'f' },
      ]),
      post(
        'changes',
        LARGE_BYTES,
        EDITS.map((edit) => ({ changes: [edit] })),
      ),
      post('copy', LARGE_BYTES, [{ from: '/a', to: '/c/d', move: true, parents: true }]),
      importing,
      {
        name: 'file to import',
        format: 'json',
        maxBytes: (LARGE_BYTES * 3) / 4,
        seeds: [Buffer.from(file)],
        run: (input) =>
          importing.run(
            toJson({ file: { base64: input.toString('base64') }, existing: 'overwrite' }),
          ),
      },
    ],
  };
}

/** Returns a function that sends a request, and tells whether its status is 200. */
async function startRouter(): Promise<(parts: Partial<HttpRequest>) => Promise<boolean>> {
  const server = await startServer();
  const { clock, log, ops } = server;
  const router = simRouter({
    ...{ clock, log, backend: ops.http },
    lines: ['http.tokenFile=/token', '4lw.commands.whitelist=*'],
    routes: {
      ...treeRoutes({ treeOf: ({ caller }) => new ServerTree(ops.consoleParts, caller), clock }),
      // The stream of events has no end, and an undo needs the thread that reads the past.
      'GET events': () => ({ kind: 'json', value: {} }),
      'POST undo/plan': ({ body }) => ({ kind: 'json', value: parseTarget(body) }),
      'POST undo': ({ body }) => ({ kind: 'json', value: parseUndoRequest(body) }),
    },
  });
  const statusOf = async (asked: HttpRequest): Promise<number> => {
    const { status, body } = await router.answer(asked, 'client');
    if (typeof body !== 'string' && !(body instanceof Uint8Array)) for await (const _ of body);
    return status;
  };
  return async (parts) => {
    const closed = new AbortController();
    const reply = statusOf(request('/', { headers: HEADERS, signal: closed.signal, ...parts }));
    const close = (): void => closed.abort();
    reply.then(close, close);
    for (await setImmediate(); !closed.signal.aborted; await setImmediate()) server.advance(1);
    assertUnharmed(server);
    assert.notEqual(await reply, 500);
    return (await reply) === 200;
  };
}

function exportedFile(): string {
  const writer = new ExportWriter();
  const node = { data: Buffer.from('text'), acl: OPEN_ACL_UNSAFE, isEphemeral: false };
  return [
    writer.header('/i'),
    writer.node({ ...node, path: '/i', counters: { sequence: 5, version: 2, aversion: 1 } }),
    writer.node({
      ...node,
      path: '/i/j',
      data: Buffer.of(255),
      lifetime: { kind: 'ttl', ttlMs: 9 },
    }),
    writer.node({ ...node, path: '/i/k', data: null, isEphemeral: true }),
    writer.end(0),
  ].join('\n');
}

function toJson(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}
