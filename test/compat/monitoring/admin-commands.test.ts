/**
 * Commands of the AdminServer, compared with those of Apache ZooKeeper: standalone, in each role of
 * an ensemble, and without a quorum.
 */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { connect } from '../../../client/io/connect.ts';
import type { OkapiClient } from '../../../client/okapi-client.ts';
import { CreateMode } from '../../../protocol/create-mode.ts';
import { ACTION_NAMES } from '../../../server/ops/admin/actions.ts';
import { ADMIN_COMMANDS } from '../../../server/ops/http/commands/admin-commands.ts';
import { skipWithoutAdminServer, startApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { freePort } from '../../support/free-port.ts';
import { startOkapi } from '../../support/okapi-server.ts';
import { OWN_METRICS } from '../../support/own-metrics.ts';
import { until } from '../../support/until.ts';
import { ask, comparableLines, type Reply, withName } from '../clients/comparable-reply.ts';

const KINDS = ['apache', 'okapi'] as const;
const ROLES = ['standalone', 'follower', 'leader', 'observer', 'no quorum'] as const;
type Role = (typeof ROLES)[number];
const SIDS = { follower: 1, leader: 2, observer: 3 } as const;

/** Commands whose names and values depend on the program, or that change something. */
const COMPARED_BELOW: ReadonlySet<string> = new Set([
  'environment',
  'initial_configuration',
  'monitor',
  'restore',
  'shed_connections',
  'snapshot',
  'system_properties',
]);
const NAMES = [...new Set([...ADMIN_COMMANDS.values()].map(({ names: [name] }) => name))];
/** Commands that Apache ZooKeeper does not have. */
const OWN: ReadonlySet<string> = new Set(ACTION_NAMES);
const COMPARED = NAMES.filter((name) => !COMPARED_BELOW.has(name) && !OWN.has(name));
const REQUESTS = [
  ...COMPARED,
  'set_trace_mask?traceMask=-5',
  'set_trace_mask?traceMask=x',
  'set_trace_mask?traceMask=306',
  'unknown',
  'STAT',
  'conf',
];

/** Replies by request, with names in place of ports and folders. */
type Replies = ReadonlyMap<string, Reply>;

const ADMIN = { 'admin.enableServer': 'true', 'admin.serverAddress': '127.0.0.1' };

/** Asks all commands of a server, whose values are replaced by the names in `known`. */
async function askAll(
  port: number,
  known: readonly (readonly [string, string])[],
): Promise<Replies> {
  const replies = new Map<string, Reply>();
  for (const request of [...REQUESTS, ...COMPARED_BELOW]) {
    const reply = await ask(port, request);
    const text = known.reduce((named, [value, name]) => withName(named, value, name), reply.text);
    replies.set(request, { ...reply, text });
  }
  return replies;
}

/** Gives a server a session with an ephemeral node and two watches. */
async function useServer(port: number, sid: number): Promise<OkapiClient> {
  const client = await connect(`127.0.0.1:${port}`);
  await client.create(`/of-${sid}`, Buffer.from('x'), { mode: CreateMode.EPHEMERAL });
  await client.getData(`/of-${sid}`, { watch: () => {} });
  await client.exists('/nothing', { watch: () => {} });
  return client;
}

async function askStandalone(kind: MemberKind): Promise<Replies> {
  const port = await freePort();
  const start = kind === 'apache' ? startApache : startOkapi;
  const config = { ...ADMIN, 'admin.serverPort': `${port}`, tickTime: '2500' };
  const server = await start({ config });
  try {
    const client = await useServer(server.port, 0);
    // The digest of every 128th transaction is kept.
    for (let i = 0; i < 130; i++) await client.setData('/of-0', Buffer.from(`${i}`));
    const replies = await askAll(port, [
      [server.dataDir, '<data>'],
      [`${server.port}`, '<client port>'],
      [`${port}`, '<admin port>'],
    ]);
    await client.close();
    return replies;
  } finally {
    await server.stop();
  }
}

async function askEnsemble(kind: MemberKind): Promise<ReadonlyMap<Role, Replies>> {
  const plans = { 1: { kind }, 2: { kind }, 3: { kind, role: 'observer' } } as const;
  const ensemble = await Ensemble.make(plans, { config: ADMIN });
  const adminPorts = new Map<number, number>();
  const known: [string, string][] = [];
  for (const { sid, ports, dataDir } of ensemble.members.values()) {
    const port = await freePort();
    adminPorts.set(sid, port);
    ensemble.member(sid).config = { 'admin.serverPort': `${port}` };
    known.push([dataDir, `<data of ${sid}>`]);
    for (const [name, value] of Object.entries(ports)) {
      known.push([`${value}`, `<${name} port of ${sid}>`]);
    }
  }
  const replies = new Map<Role, Replies>();
  const clients: OkapiClient[] = [];
  try {
    await ensemble.startAll([1, 2]);
    await ensemble.start(3);
    for (const { sid, ports } of ensemble.members.values()) {
      clients.push(await useServer(ports.client, sid));
    }
    for (const client of clients) await client.sync('/');
    for (const [role, sid] of Object.entries(SIDS)) {
      replies.set(role as Role, await askAll(adminPorts.get(sid)!, known));
    }
    await Promise.all(clients.map((client) => client.close()));
    await ensemble.member(2).end('SIGKILL');
    const port = adminPorts.get(1)!;
    const isWithout = async (): Promise<boolean> =>
      (await ask(port, 'ruok')).text.includes('not currently serving');
    await until(isWithout, () => 'the follower still serves clients');
    replies.set('no quorum', await askAll(port, known));
    return replies;
  } finally {
    await ensemble.remove();
  }
}

describe('commands of the AdminServer', { skip: skipWithoutAdminServer() }, () => {
  const all = new Map<MemberKind, ReadonlyMap<Role, Replies>>();
  const both = (role: Role, request: string): readonly [apache: Reply, okapi: Reply] => {
    const [apache, okapi] = KINDS.map((kind) => all.get(kind)!.get(role)!.get(request)!);
    return [apache!, okapi!];
  };

  before(async () => {
    for (const kind of KINDS) {
      const standalone = await askStandalone(kind);
      all.set(kind, new Map([['standalone', standalone], ...(await askEnsemble(kind))]));
    }
  });

  for (const role of ROLES) {
    it(`reply like those of Apache ZooKeeper when the role is ${role}`, () => {
      for (const request of REQUESTS) {
        const [apache, okapi] = both(role, request);
        assert.deepEqual(
          [okapi.status, okapi.type, ...comparableLines(okapi.text)],
          [apache.status, apache.type, ...comparableLines(apache.text)],
          request,
        );
      }
    });
  }

  it('environment has the names of Apache ZooKeeper, then those of Node.js', () => {
    const [apache, okapi] = both('standalone', 'environment').map(namesOf);
    const of39 = ['free', 'max', 'total'].map((it) => `os.memory.${it}`);
    assert.deepEqual(okapi, [...apache!.toSpliced(-3, 0, ...of39), 'node.version', 'node.path']);
  });

  it('system_properties has the settings that Apache ZooKeeper exports', () => {
    for (const role of ROLES) {
      const [apache, okapi] = both(role, 'system_properties').map((reply) =>
        namesOf(reply).filter((name) => /^zookeeper\./.test(name)),
      );
      const expected = apache!.filter((name) => name !== 'zookeeper.jmx.log4j.disable');
      // The runner gives Okapi this property.
      const given = okapi!.filter((name) => name !== 'zookeeper.socketThreads');
      assert.deepEqual(given, expected, role);
    }
  });

  it('initial_configuration has the settings of zoo.cfg', () => {
    const [apache, okapi] = both('standalone', 'initial_configuration');
    assert.equal(okapi.text, apache.text);
    // Apache ZooKeeper has null there.
    const [, member] = both('leader', 'initial_configuration');
    assert.match(member.text, /"initial_configuration" : ".*server\.1=/);
  });

  it('monitor has the names and types of Apache ZooKeeper, and own ones', () => {
    for (const role of ROLES.filter((it) => it !== 'no quorum')) {
      const [apache, okapi] = both(role, 'monitor').map(({ text }) => typesOf(text));
      assert.deepEqual(okapi, apache, role);
    }
  });
});

/** Returns the sorted lines of `monitor` that exist on every server, with types as values. */
function typesOf(monitor: string): readonly string[] {
  const fields = [...monitor.matchAll(/^ {2}"(\w+)" : (.*?),?$/gm)].filter(
    ([, name]) => !OWN_METRICS.includes(name!) && !/_of_\d|_\d+_|namespace/.test(name!),
  );
  return fields
    .map(([, name, value]) => `${name} ${value!.includes('.') ? 'double' : 'integer'}`)
    .sort();
}

function namesOf({ text }: Reply): readonly string[] {
  return Object.keys(JSON.parse(text)).filter((name) => name !== 'command' && name !== 'error');
}
