/** The commands that change members, against a model of the servers, interrupted at each step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPorts } from '../../../../../cli/command/context.ts';
import { changed } from '../../../../../cli/ensemble/member/running-ensemble.ts';
import type { OkapiClient } from '../../../../../client/okapi-client.ts';
import { ZkError } from '../../../../../client/zk-error.ts';
import { QuorumConfig } from '../../../../../election/membership/quorum-config.ts';
import { toServerId } from '../../../../../election/membership/server-id.ts';
import { ErrorCode } from '../../../../../protocol/error-code.ts';
import { contextOf, KeptOutput, parseOkapi } from '../../../../support/tool-run.ts';
import {
  linesOf,
  MODEL_KINDS,
  type ModelEnsemble,
  type ModelKind,
  ModelNetwork,
} from '../../connect/members/model-network.ts';

const NEW = { host: 'new', port: 2181 };

class Interruption extends Error {}

/** An ensemble, and an operator who does what the commands ask for. */
class Site {
  readonly network: ModelNetwork = new ModelNetwork();
  readonly ensemble: ModelEnsemble;
  readonly files: Map<string, string> = new Map();
  out: KeptOutput = new KeptOutput();
  /** Number of steps after which the command ends, as by Ctrl-C. */
  stepsLeft: number = Number.POSITIVE_INFINITY;
  changeCount = 0;
  isPermitted = true;

  constructor(kind: ModelKind, lines: readonly string[] = linesOf(1, 2, 3)) {
    this.ensemble = this.network.add(kind, lines);
  }

  get members(): string {
    return [...this.ensemble.config.servers.values()]
      .map((it) => `${it.id}${it.role === 'observer' ? 'o' : ''}@${it.addresses[0]?.host}`)
      .join();
  }

  async run(line: string, servers = 'zk1'): Promise<string> {
    const { command, args } = await parseOkapi([...line.split(' '), '--server', servers]);
    this.out = new KeptOutput();
    const { network, files } = this;
    const ports: Partial<TargetPorts> = {
      connect: async () => this.#client(),
      servers: network,
      http: async () => ({ status: 401, headers: {}, text: 'this request needs authorization' }),
      connectString: servers,
      auth: args['auth'] as string | null,
      out: this.out,
      time: { nowMs: () => network.nowMs, format: String, formatLocal: String, parse: () => null },
      pause: async (ms) => {
        this.#step();
        this.#obey();
        assert.ok(network.nowMs < 3_600_000, 'the command does not end');
        await network.pause(ms);
      },
      exists: (path) => files.has(path),
      readText: async (path) => files.get(path) ?? null,
      writeNewFile: async (path, text) => {
        this.#step();
        assert.ok(!files.has(path), path);
        files.set(path, text);
      },
    };
    const context = {
      ...contextOf(this.out),
      ...ports,
      openTarget: async () => ports as TargetPorts,
    };
    assert.equal(await command.run(args, context), 0);
    return this.out.lines.join('\n');
  }

  #step(): void {
    if (this.stepsLeft-- === 0) throw new Interruption();
  }

  #obey(): void {
    const { ensemble } = this;
    const text = this.out.lines.join('\n');
    const stopped = /stop server (\d+)|a server (\d+) follows/.exec(text);
    const old = ensemble.servers.find(
      (it) => `${it.id}` === (stopped?.[1] ?? stopped?.[2]) && it.address !== NEW,
    );
    if (old !== undefined) old.state = 'down';
    const id = /^Server (\d+) does not run yet/m.exec(text)?.[1];
    if (id === undefined || ensemble.servers.some(({ address }) => address === NEW)) return;
    assert.ok(
      !ensemble.config.voters.has(toServerId(Number(id))),
      'an empty server starts as a voter',
    );
    ensemble.add(Number(id), NEW);
  }

  #client(): OkapiClient {
    const { ensemble } = this;
    const client = {
      endpoint: ensemble.server(1).address,
      whenConnected: async () => this.#step(),
      sync: async () => {},
      getConfig: async () => ({ data: Buffer.from(ensemble.config.text) }),
      whoAmI: async () => [],
      setData: async (path: string) => {
        const code = this.isPermitted ? ErrorCode.BADVERSION : ErrorCode.NOAUTH;
        throw new ZkError({ code, path, operation: 'setData' });
      },
      reconfig: async (change: { joining?: string; leaving?: string; newMembers?: string }) => {
        const { leaving, joining = change.newMembers?.replaceAll(',', '\n') } = change;
        if (leaving === '') return;
        this.#step();
        const lines = joining && QuorumConfig.parse(`${joining}\nserver.99=a:1:2`).servers;
        ensemble.config = changed(ensemble.config, {
          joining: lines ? [...lines.values()].filter(({ id }) => id !== 99) : [],
          leaving: leaving?.split(',').map((id) => toServerId(Number(id))) ?? [],
        });
        this.changeCount++;
        this.#step();
      },
    };
    return client as unknown as OkapiClient;
  }
}

const WITH_OBSERVER = [...linesOf(1, 2, 3), 'server.4=zk4:2888:3888:observer;2181'];

for (const kind of MODEL_KINDS) {
  test(`${kind}: a command that is interrupted at any step can be repeated`, async () => {
    const cases: readonly [line: string, lines: readonly string[], members: string][] = [
      ['member add new', linesOf(1, 2, 3), '1@zk1,2@zk2,3@zk3,4@new'],
      ['member add new --observer', linesOf(1, 2, 3), '1@zk1,2@zk2,3@zk3,4o@new'],
      ['member add new --write /zoo.cfg', linesOf(1, 2, 3), '1@zk1,2@zk2,3@zk3'],
      ['member add new --admit', linesOf(1, 2, 3), '1@zk1,2@zk2,3@zk3,4@new'],
      ['member replace 3 new --admit', linesOf(1, 2, 3), '1@zk1,2@zk2,4@new'],
      ['member remove 4 5', linesOf(1, 2, 3, 4, 5), '1@zk1,2@zk2,3@zk3'],
      ['member promote 4', WITH_OBSERVER, '1@zk1,2@zk2,3@zk3,4@zk4'],
      ['member replace 3 new', linesOf(1, 2, 3), '1@zk1,2@zk2,4@new'],
      ['member replace 3 new --id 3', linesOf(1, 2, 3), '1@zk1,2@zk2,3@new'],
      ['member replace 4 new --id 4', WITH_OBSERVER, '1@zk1,2@zk2,3@zk3,4o@new'],
    ];
    for (const [line, lines, members] of cases) {
      for (let steps = 0, isInterrupted = true; isInterrupted; steps++) {
        const site = new Site(kind, lines);
        site.stepsLeft = steps;
        isInterrupted = await site.run(line).then(
          () => false,
          (error) => error instanceof Interruption || Promise.reject(error),
        );
        site.stepsLeft = Number.POSITIVE_INFINITY;
        await site.run(line);
        assert.equal(site.members, members, `${line}, interrupted after ${steps} steps`);
        assert.ok(isInterrupted || steps >= 3, line);
      }
    }
  });

  test(`${kind}: a foreign, renumbered or absent server takes no member's place`, async () => {
    for (const line of [
      'member add new',
      'member add new --admit',
      'member replace 3 new',
      'member replace 3 new --id 3',
    ]) {
      const foreign = new Site(kind);
      const id = line.endsWith('3') ? 3 : 4;
      foreign.network.add(kind, [`server.${id}=new:2889:3889;2181`]);
      await assert.rejects(foreign.run(line), /of another ensemble; correct the address/);
      const renumbered = new Site(kind);
      renumbered.ensemble.add(7, NEW);
      await assert.rejects(renumbered.run(line), /has myid 7, not 4|is server 7/);
      assert.equal(foreign.changeCount + renumbered.changeCount, 0);
    }
    const site = new Site(kind);
    site.ensemble.add(4, NEW).state = 'looking';
    await assert.rejects(
      site.run('member add new --wait 5'),
      /not up to date after 5 s: runs, but has no/,
    );
    assert.equal(site.changeCount, 0);
  });

  test(`${kind}: a dead member does not count, although another server answers for it`, async () => {
    const site = new Site(kind, linesOf(1, 2, 3, 4, 5));
    for (const id of [2, 3]) site.ensemble.server(id).state = 'down';
    site.network.add(kind, ['server.2=zk2:1:2;2181']);
    await assert.rejects(site.run('member remove 4 5 --force'), /would have no quorum/);
    await assert.rejects(site.run('member remove 3', 'zk1,zk2'), /are not in one ensemble/);
    assert.equal(site.changeCount, 0);
  });
}

test('with --admit, a server that takes over an id is an observer first', async () => {
  const line = 'member replace 3 new --id 3 --admit';
  for (let steps = 0, isInterrupted = true; isInterrupted; steps++) {
    const site = new Site(MODEL_KINDS[0]!);
    site.stepsLeft = steps;
    isInterrupted = await site.run(line).then(
      (text) => {
        assert.match(text, /listed as an observer.*does not run yet/s);
        return false;
      },
      (error) => error instanceof Interruption || Promise.reject(error),
    );
    site.stepsLeft = Number.POSITIVE_INFINITY;
    if (/run okapi member promote 3/.test(await site.run(line))) await site.run('member promote 3');
    assert.equal(site.members, '1@zk1,2@zk2,3@new', `interrupted after ${steps} steps`);
  }
});

test('a server that differs in a critical setting is added only with --force', async () => {
  const site = new Site('okapi');
  const server = site.ensemble.add(4, NEW);
  server.settings = { ...server.settings, extendedTypesEnabled: 'false', initLimit: '20' };
  await assert.rejects(site.run('member add new'), {
    message:
      /^cannot add server 4: extendedTypesEnabled is false on server 4, but true on server 1\. /,
  });
  assert.equal(site.changeCount, 0);
  assert.match(await site.run('member add new --force'), /^note: initLimit is 20 on server 4/m);
});

test('member add says so if the line lifts the clientPortAddress of the new server', async () => {
  for (const [bound, operand, isLifted] of [
    ['new', 'new', true],
    ['new', 'new;new:2181', false],
    ['0.0.0.0', 'new', false],
  ] as const) {
    const site = new Site('okapi');
    site.ensemble.add(4, NEW).clientPortAddress = bound;
    assert.equal(/on all addresses/.test(await site.run(`member add ${operand}`)), isLifted);
  }
});

test('member add does not make the new server the only one that Curator knows', async () => {
  const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`);
  const printed = await new Site('okapi', lines).run('member add new;2181');
  assert.match(printed, /^clientPort=2181$[^;]*^server\.4=new:2888:3888:observer$/m);
  for (const hasKey of [true, false]) {
    const site = new Site('okapi', lines);
    Object.assign(site.ensemble.add(4, NEW), hasKey && { hasClientPortKey: true });
    const output = await site.run('member add new;2181');
    assert.equal(site.members, '1@zk1,2@zk2,3@zk3,4@new');
    // Without the key, the server would have no client port after its next start.
    assert.equal(site.ensemble.config.text.includes(';'), !hasKey);
    assert.equal(/Curator clients will use no other member/.test(output), !hasKey);
  }
});

test('no change leaves an ensemble with witnesses only, or silently with one copy', async () => {
  const site = new Site('okapi', linesOf(1, 2, 3, 4, 5));
  for (const id of [3, 4, 5]) site.ensemble.server(id).isWitness = true;
  await assert.rejects(
    site.run('member remove 1 2 --force'),
    /no serving voter would have the data/,
  );
  await assert.rejects(site.run('member remove 2'), /one voter with data and tolerate no failure/);
});

test('--write replaces no file, and does not prepare a directory with data', async () => {
  for (const [path, why] of [
    ['/zoo.cfg', /another content/],
    ['/new/myid', /another content/],
    ['/new/version-2', /has the data of a server/],
  ] as const) {
    const site = new Site('okapi');
    site.files.set(path, '1\n');
    await assert.rejects(site.run('member add new --write /zoo.cfg --data-dir /new'), why);
    assert.equal(site.files.size, 1);
  }
});

test('a new server may not have the port of a member on its host', async () => {
  await assert.rejects(
    new Site('okapi').run('member add zk2:2999:3999'),
    /server 2 has the port zk2:2181/,
  );
});

test('member add says what to do with a server of another ensemble that has no leader', async () => {
  const site = new Site('okapi');
  site.network.add('okapi', ['server.4=new:2889:3889;2181']).server(4).state = 'looking';
  await assert.rejects(
    site.run('member add new --wait 1'),
    /of another ensemble; .* rename its version-2/,
  );
  assert.equal(site.changeCount, 0);
});

test('member replace with the same id and address says if that server does not serve', async () => {
  const site = new Site('okapi');
  assert.equal(await site.run('member replace 3 zk3 --id 3'), 'server 3 has this address already');
  site.ensemble.server(3).state = 'down';
  assert.match(
    await site.run('member replace 3 zk3 --id 3'),
    /server 3 is not known to serve .*; start it/,
  );
});

test('a wrong --auth is refused before a server is to be started or stopped', async () => {
  const site = new Site('okapi', WITH_OBSERVER);
  site.isPermitted = false;
  for (const line of ['add new', 'replace 3 new', 'replace 4 new --id 4']) {
    await assert.rejects(site.run(`member ${line} --auth digest:super:x`), /missing or wrong/);
    assert.deepEqual(site.out.lines, []);
  }
  await site.run('member add new --write /zoo.cfg --auth digest:super:x');
  assert.match([...site.out.lines, ...site.out.errors].join(), /--auth is missing or wrong/);
  assert.equal(site.changeCount, 0);
});
