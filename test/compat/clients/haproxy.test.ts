/** Real haproxy with HTTP checks in front of three members that are restarted one by one. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { connect, ErrorCode, isZkError, type OkapiClient } from '../../../client/index.ts';
import { Ensemble } from '../../support/ensemble.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { freePort } from '../../support/free-port.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const isMissing = spawnSync('haproxy', ['-v']).error !== undefined;
const skip = isMissing && process.env['CI'] !== 'true' ? 'haproxy is not installed' : false;

function haproxyConfig(port: number, members: readonly string[]): string {
  return `defaults
  mode tcp
  timeout connect 1s
  timeout client 60s
  timeout server 60s
  retries 3
  option redispatch 1
listen zookeeper
  bind 127.0.0.1:${port}
  balance roundrobin
  option httpchk
  http-check send meth GET uri /readyz ver HTTP/1.1 hdr Host zookeeper
  http-check expect status 200
  default-server check inter 100ms fall 1 rise 1
${members.map((address, i) => `  server zk${i + 1} ${address}`).join('\n')}
`;
}

/** Opens sessions through the load balancer one after the other, with one write in each. */
class SessionWriter {
  count = 0;
  /** Number of writes whose connection was lost before the reply. */
  lossCount = 0;
  readonly failures: string[] = [];
  readonly #servers: string;
  #isStopped = false;

  constructor(servers: string) {
    this.#servers = servers;
  }

  async run(path: string): Promise<void> {
    while (!this.#isStopped) {
      try {
        const client = await connect({ servers: this.#servers, requestTimeoutMs: 10_000 });
        await this.#write(client, path);
        await client.close();
        this.count += 1;
      } catch (error) {
        this.failures.push(String(error));
      }
    }
  }

  /** Writes again if the connection was lost, as the recipes of Curator and kazoo do. */
  async #write(client: OkapiClient, path: string): Promise<void> {
    try {
      await client.setData(path, Buffer.from(String(this.count)));
    } catch (error) {
      if (!isZkError(error) || error.code !== ErrorCode.CONNECTIONLOSS) throw error;
      this.lossCount += 1;
      await this.#write(client, path);
    }
  }

  stop(): void {
    this.#isStopped = true;
  }
}

test('haproxy sends clients only to ready servers while all members restart', {
  skip,
}, async (t) => {
  const ensemble = await Ensemble.make(
    { 1: { kind: 'okapi' }, 2: { kind: 'okapi' }, 3: { kind: 'okapi' } },
    { config: { stopDelayMs: '2000' } },
  );
  t.after(() => ensemble.remove());
  await ensemble.startAll();
  const folder = await makeTempDir('haproxy');
  t.after(() => folder.remove());
  const port = await freePort();
  const file = path.join(folder.path, 'haproxy.cfg');
  const addresses = [...ensemble.members.values()].map(({ address }) => address);
  await writeFile(file, haproxyConfig(port, addresses));
  const haproxy = spawn('haproxy', ['-db', '-f', file], { stdio: 'ignore' });
  t.after(async () => {
    haproxy.kill('SIGKILL');
    if (haproxy.exitCode === null && haproxy.signalCode === null) await once(haproxy, 'exit');
  });
  const answers = (): Promise<boolean> =>
    fourLetterWord(port, 'ruok').then(
      (reply) => reply === 'imok',
      () => false,
    );
  await until(answers, () => 'haproxy has no ready server');
  const first = await connect({ servers: `127.0.0.1:${port}` });
  await first.create('/written', Buffer.alloc(0));
  await first.close();
  const writer = new SessionWriter(`127.0.0.1:${port}`);
  const done = Promise.all([writer.run('/written'), writer.run('/written')]);
  const leader = await ensemble.leader();
  const followers = [...ensemble.members.values()].filter((member) => member !== leader);
  for (const member of [...followers, leader]) {
    // Only the election after the last stop interrupts writes.
    if (member === leader) assert.equal(writer.lossCount, 0);
    const before = writer.count;
    await member.end('SIGTERM');
    await ensemble.start(member.sid);
    await until(
      () => writer.count > before + 20,
      () => 'no writes through haproxy',
    );
  }
  writer.stop();
  await done;
  assert.deepEqual(writer.failures, []);
});
