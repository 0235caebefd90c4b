/** The public interface as JavaScript can call it, without the checks of the compiler. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import * as okapi from '../../../client/index.ts';
import { OkapiClient } from '../../../client/okapi-client.ts';
import { Transaction } from '../../../client/transaction.ts';
import { ScriptedWorld } from './scripted-ports.ts';
import { connectResponse } from './server-frames.ts';

function connected(): { readonly client: OkapiClient; readonly sent: () => Buffer[] } {
  const world = new ScriptedWorld();
  const client = new OkapiClient({ servers: 'a:1' }, world.ports);
  client.start();
  world.connection.events.onOpen();
  world.connection.send(connectResponse());
  const sent = (): Buffer[] =>
    world.connection
      .requests()
      .map(({ body }) =>
        Buffer.from(body.buffer.subarray(body.offset, body.offset + body.remaining)),
      );
  return { client, sent };
}

async function call(target: object, name: string, args: readonly unknown[]): Promise<unknown> {
  return Reflect.apply(Reflect.get(target, name), target, args);
}

/** Returns the bodies of the requests that a call sends. */
function sentBy(name: string, ...args: readonly unknown[]): Buffer[] {
  const { client, sent } = connected();
  void call(client, name, args);
  const bodies = sent();
  assert.equal(bodies.length, 1, name);
  return bodies;
}

test('a text is sent as UTF-8 wherever the client takes data', () => {
  const sentWith = (data: unknown): unknown[] => {
    const { client, sent } = connected();
    const text = data as string;
    void client.transaction().create('/a', text).setData('/a', text).commit();
    return [
      sentBy('create', '/a', data),
      sentBy('createWithStat', '/a', data),
      sentBy('setData', '/a', data),
      sentBy('addAuth', 'digest', data),
      sentBy('multi', [
        { kind: 'create', path: '/a', data },
        { kind: 'setData', path: '/a', data },
      ]),
      sent(),
    ];
  };
  for (const text of ['12345', 'zürich 🦒', '']) {
    assert.deepEqual(sentWith(text), sentWith(Buffer.from(text)), text);
  }
  assert.notDeepEqual(sentWith('12345'), sentWith('54321'));
  assert.deepEqual(sentWith(runInNewContext('Uint8Array.of(49)')), sentWith('1'));
});

test('options can be null, and can have unrelated fields', () => {
  const create = sentBy('create', '/a');
  for (const options of [
    null,
    { mode: null, acl: undefined },
    { name: 'a', ephemeral: false },
    { mode: 0, ttlMs: 5, ttl: 5 },
  ]) {
    assert.deepEqual(sentBy('create', '/a', undefined, options), create);
  }
  for (const options of [null, { watch: null }, { kind: 'other' }]) {
    assert.deepEqual(sentBy('getData', '/a', options), sentBy('getData', '/a'));
  }
  sentBy('addAuth', 'x509', null);
});

const listener = (): void => {};
const NO_STRINGS = [undefined, null, 1, ['/a'], {}, Buffer.from('/a')];
const NO_DATA = [1, true, [1], {}, new ArrayBuffer(1), new Uint16Array(1), 'a\ud800', listener];
const NO_VERSIONS = [null, '1', 1.5, Number.NaN, 2 ** 32, 1n, { version: 1 }, listener];
const NO_FUNCTIONS = [undefined, null, true, {}];
const NO_ACLS = [
  'world:anyone',
  [null],
  [{ perms: 'r', id: { scheme: 'a', id: 'b' } }],
  [{ perms: 1, scheme: 'a', id: 'b' }],
  [{ perms: 1, id: { scheme: 'a' } }],
];

/** An argument: its name, a valid value, and wrong ones. */
type Argument = readonly [name: string, valid: unknown, wrong: readonly unknown[]];

const PATH: Argument = ['path', '/a', NO_STRINGS];
const VERSION: Argument = ['version', 1, NO_VERSIONS];
const LISTENER: Argument = ['listener', listener, NO_FUNCTIONS];
const TYPE: Argument = ['type', 1, [null, 0, 'Data', listener]];
const WATCH: Argument = ['options', {}, [true, listener, { watch: true }, { watcher: listener }]];
const CREATE: readonly Argument[] = [
  PATH,
  ['data', null, NO_DATA],
  [
    'options',
    {},
    [
      1,
      okapi.OPEN_ACL_UNSAFE,
      { mode: 'EPHEMERAL' },
      { mode: 7 },
      { ephemeral: true },
      { ttl: 1, mode: 5 },
      { ttlMs: '1', mode: 5 },
      { ttlMs: 1 },
      { parents: 1 },
      { parents: { mode: 4 } },
      ...NO_ACLS.map((acl) => ({ acl })),
    ],
  ],
];
const SET_DATA: readonly Argument[] = [PATH, ['data', null, [undefined, ...NO_DATA]], VERSION];
const NO_OPS = [undefined, {}, [null], [{ kind: 'exists', path: '/a' }], [{ path: '/a' }]];

const METHODS: Readonly<Record<string, readonly Argument[]>> = {
  onState: [LISTENER],
  onConnectFailure: [LISTENER],
  onWatch: [LISTENER],
  onNewSession: [LISTENER],
  create: CREATE,
  createWithStat: CREATE,
  delete: [PATH, VERSION],
  deleteRecursive: [PATH],
  exists: [PATH, WATCH],
  getData: [PATH, WATCH],
  setData: SET_DATA,
  getACL: [PATH],
  setACL: [PATH, ['acl', [], [undefined, null, ...NO_ACLS]], VERSION],
  getChildren: [PATH, WATCH],
  getChildrenWithStat: [PATH, WATCH],
  sync: [PATH],
  getEphemerals: [['prefix', '/', NO_STRINGS.slice(1)]],
  getAllChildrenNumber: [PATH],
  multi: [
    [
      'ops',
      [],
      [
        ...NO_OPS,
        [{ kind: 'check' }],
        [{ kind: 'create', path: '/a', data: 1 }],
        [{ kind: 'create', path: '/a', mode: '1' }],
        [{ kind: 'create', path: '/a', parents: true }],
        [{ kind: 'setData', path: '/a' }],
        [{ kind: 'raise', path: '/a' }],
        [{ kind: 'raise', path: '/a', sequence: 2 ** 31 }],
        [{ kind: 'create', path: '/a', minVersion: 2 ** 32 }],
        [{ kind: 'delete', path: '/a', version: '1' }],
        [{ kind: 'delete', path: '/a', verison: 1 }],
      ],
    ],
  ],
  multiRead: [['ops', [], [...NO_OPS, [{ kind: 'getData', path: 1 }]]]],
  addWatch: [PATH, LISTENER, ['options', {}, [true, { recursive: 1 }]]],
  watch: [
    PATH,
    ['options', {}, [listener, { recursive: 1 }, { maxBufferedCount: 0 }, { signal: 1 }]],
  ],
  removeWatches: [PATH, TYPE, ['options', {}, [listener, { listener: 1 }, { local: 'yes' }]]],
  checkWatches: [PATH, TYPE],
  addAuth: [
    ['scheme', 'digest', NO_STRINGS],
    ['credentials', '', [undefined, null, 1, {}]],
  ],
  getConfig: [WATCH],
  reconfig: [
    ['change', {}, [undefined, 'a', { leaving: 3 }, { joining: ['a'] }, { fromConfig: 1 }]],
  ],
  start: [],
  whenConnected: [],
  lastContactMs: [['ageMs', 0, [-1, '1']]],
  setReplyDeadline: [['deadlineMs', 0, [-1, '1']]],
  confirmSession: [],
  transaction: [],
  whoAmI: [],
  explainAccess: [PATH],
  httpTicket: [],
  getFeatures: [],
  isClickHouseKeeper: [],
  getLifetimes: [['paths', ['/a'], [undefined, '/a', [1]]]],
  close: [],
};

const STEPS: typeof METHODS = {
  create: CREATE,
  delete: [PATH, VERSION],
  setData: SET_DATA,
  check: [PATH, VERSION],
  commit: [],
};

const servers = '127.0.0.1:1';
const NO_OPTIONS = [
  undefined,
  2181,
  [2181],
  {},
  { servers: [servers, 2181] },
  ...[
    { auth: 'a:b' },
    { auth: { scheme: 'digest' } },
    { auth: [{ username: 'a', password: 'b' }] },
    { tls: 'true' },
    { tls: { ca: 1 } },
    { tls: { caFile: 'ca.pem' } },
    { tls: { rejectUnauthorized: 'false' } },
    { ssl: true },
    { sasl: { user: 'a', password: 'b' } },
    { sessionTimeout: 1000 },
    { sessionTimeoutMs: '1000' },
    { sessionTimeoutMs: 2 ** 32 },
    { requestTimeoutMs: Number.NaN },
    { reconnectMinMs: -1 },
    { reconnectMaxMs: '1' },
    { maxFrameBytes: '1m' },
    { maxPendingCount: {} },
    { readOnly: 'false' },
    { resume: { id: '0x1' } },
    { connectTimeoutMs: '1' },
    { retry: 0 },
  ].map((options) => ({ servers, ...options })),
];
const NO_ZXIDS = [undefined, 1, 2n ** 64n, '', '0x', '1a', '0x1 ', { hi: 0 }];
const INT64: Argument = ['value', { hi: 0, lo: 1 }, NO_ZXIDS];

const FUNCTIONS: typeof METHODS = {
  connect: [['options', servers, NO_OPTIONS]],
  openClient: [['options', { servers }, [servers, ...NO_OPTIONS]]],
  digestId: [
    ['user', 'a', NO_STRINGS],
    ['password', 'b', NO_STRINGS],
  ],
  toZxid: [INT64],
  zxidToBigInt: [['zxid', 1n, NO_ZXIDS]],
  compareZxids: [
    ['a', 1n, NO_ZXIDS],
    ['b', 1n, NO_ZXIDS],
  ],
  int64ToHex: [INT64],
  int64ToNumber: [INT64],
  isEphemeralNode: [['stat', null, [null, {}, Promise.resolve()]]],
  isZkError: [
    ['error', null, []],
    ['code', 1, ['NONODE']],
  ],
};

/** Calls each function of `table` with each wrong value. `holder` must have no other functions. */
async function assertChecked(target: object, holder: object, table: typeof METHODS): Promise<void> {
  const names = Object.entries(Object.getOwnPropertyDescriptors(holder))
    .filter(
      ([name, { value }]) => typeof value === 'function' && /^(?!constructor)[a-z]/.test(name),
    )
    .map(([name]) => name);
  assert.deepEqual(names.sort(), Object.keys(table).sort());
  for (const [method, all] of Object.entries(table)) {
    for (const [index, [name, , wrong]] of all.entries()) {
      for (const [number, value] of wrong.entries()) {
        const args = all.map(([, valid]) => valid).with(index, value);
        const expected = { name: 'TypeError', message: new RegExp(`^${method}: ${name}\\b`) };
        await assert.rejects(call(target, method, args), expected, `${method}: ${name} ${number}`);
      }
    }
  }
}

test('a wrong argument of any method is a TypeError that names it, and nothing is sent', async () => {
  const { client, sent } = connected();
  await assertChecked(client, OkapiClient.prototype, METHODS);
  await assertChecked(client.transaction(), Transaction.prototype, STEPS);
  assert.deepEqual(sent(), []);
});

test('a wrong argument of any exported function is a TypeError that names it', () =>
  assertChecked(okapi, okapi, FUNCTIONS));

test('a TypeError names the field, and shows no text, which can be a password', async () => {
  const { client } = connected();
  const ops = [
    { kind: 'check', path: '/a' },
    { kind: 'delete', path: '/a', version: 'secret' },
  ];
  await assert.rejects(call(client, 'multi', [ops]), {
    message: 'multi: ops[1].version must be a whole number of 32 bits, not a string',
  });
});

test('connect rejects options or a callback after the servers', async () => {
  for (const second of [{ tls: true }, () => {}]) {
    await assert.rejects(call(okapi, 'connect', ['', second]), {
      name: 'TypeError',
      message: /^connect: there is no second argument/,
    });
  }
  // Array.prototype.map passes an index.
  await assert.rejects(call(okapi, 'connect', ['', 0]), { name: 'ConnectStringError' });
});

test('a surplus callback is a TypeError, and nothing is sent', async () => {
  const { client, sent } = connected();
  const expected = { name: 'TypeError', message: /the methods return promises/ };
  for (const [method, all] of Object.entries(METHODS)) {
    if (/^(on[A-Z]|start$|watch$|transaction$)/.test(method)) continue;
    const args = all.map(([, valid]) => valid);
    await assert.rejects(call(client, method, [...args, listener]), expected, method);
    await assert.rejects(call(client, method, [...args, null, listener]), expected, method);
  }
  await assert.rejects(call(client.transaction(), 'commit', [listener]), expected);
  assert.deepEqual(sent(), []);
});

test('the index and the array that Array.prototype.map passes are accepted', () => {
  assert.deepEqual(sentBy('delete', '/a', 0, ['/a']), sentBy('delete', '/a', 0));
  assert.deepEqual(sentBy('getACL', '/a', 0, ['/a']), sentBy('getACL', '/a'));
});
