/** The commands of docs/security.md, and what the ensemble that they make accepts and refuses. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { appendFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it, type TestContext } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { findApache, QUICK_JVM, skipWithoutApache } from '../../support/apache-server.ts';
import { freePort } from '../../support/free-port.ts';
import { OKAPI_MAIN } from '../../support/okapi-server.ts';
import { type ProgramResult, runProgram, skipUnless } from '../../support/program.ts';
import { TcpProxy } from '../../support/tcp-proxy.ts';
import { makeTempDir, type TempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const REPOSITORY = path.resolve(import.meta.dirname, '../../../..');
const PYTHON = path.join(REPOSITORY, 'test/compat/python/target/venv/bin/python');
const ADMIN = '--client-configuration okapi-secure/admin/client.cfg';
const GUEST = '--client-configuration okapi-secure/client-guest/client.cfg';
const TIMEOUT_MS = 90_000;

const skipWithout = (command: string, ...args: string[]) =>
  skipUnless(spawnSync(command, args).status === 0, `${command} ${args.join(' ')} fails`);

type Ports = { readonly secure: number; readonly peer: number; readonly election: number };

describe('an ensemble of okapi secure', () => {
  let temp: TempDir;
  const ports: Ports[] = [];

  /** Returns an address of the first member at which commands lack the token of this machine. */
  const tunnel = async (t: TestContext): Promise<string> => {
    const proxy = await TcpProxy.start({ port: ports[0]!.secure });
    t.after(() => proxy.stop());
    return `localhost:${proxy.port}`;
  };
  const shell = (line: string): Promise<ProgramResult> =>
    runProgram({
      command: 'sh',
      args: ['-ec', line],
      cwd: temp.path,
      env: { PATH: `${temp.path}/bin:${process.env['PATH']}` },
      timeoutMs: TIMEOUT_MS,
    });
  const succeed = async (line: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await shell(line);
    assert.equal(exitCode, 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  };
  const read = (file: string): Promise<string> =>
    readFile(path.join(temp.path, 'okapi-secure', file), 'utf8');
  const operandOf = ({ secure, peer, election }: Ports): string =>
    `'localhost:${peer}:${election};${secure}'`;
  /** Sends `ruok`. Resolves with the reply, and the serial number of the server's certificate. */
  const ask = async (port: number, pem: string | undefined) => {
    const ca = await read('admin/ca.pem');
    const socket = connectTls({ host: 'localhost', port, ca, key: pem, cert: pem });
    const answer = { reply: '', serial: '' };
    socket.on('secureConnect', () => {
      answer.serial = socket.getPeerCertificate().serialNumber;
      socket.write('ruok');
    });
    socket.on('data', (chunk) => (answer.reply += chunk)).on('error', () => {});
    await new Promise((resolve) => socket.on('close', resolve));
    return answer;
  };

  before(async () => {
    temp = await makeTempDir('secure');
    await mkdir(path.join(temp.path, 'bin'));
    const script = `#!/bin/sh\nexec "${process.execPath}" "${OKAPI_MAIN}" "$@"\n`;
    await writeFile(path.join(temp.path, 'bin/okapi'), script, { mode: 0o755 });
    while (ports.length < 4) {
      ports.push({ secure: await freePort(), peer: await freePort(), election: await freePort() });
    }
  });
  after(async () => {
    await shell('for i in 1 2 3 4; do okapi stop okapi-secure/server-$i/zoo.cfg & done; wait');
    await temp.remove();
  });

  it('is set up by the five commands of the manual', async () => {
    const page = await readFile(path.join(REPOSITORY, 'docs/security.md'), 'utf8');
    const commands = /```sh\n(.*?)\n```/s.exec(page)![1]!.split(/(?<!\\)\n/);
    assert(commands.length <= 5);
    // Only the ports differ from the manual.
    const free = ports.slice(0, 3).map(operandOf);
    await succeed(commands[0]!.replaceAll('localhost', () => free.shift()!));
    for (const command of commands.slice(1, -1)) await succeed(command);
    const refused = await shell(commands.at(-1)!);
    assert.equal(refused.exitCode, 1);
    assert.match(refused.stderr, /not permitted by the ACL/);
    assert.equal(await succeed(`okapi get /secret ${ADMIN}`), 'hush');
    assert.match((await shell(`okapi delete /secret ${GUEST}`)).stderr, /not permitted/);
    assert.equal((await ask(ports[0]!.secure, undefined)).reply, '');
  });

  it('needs only client.cfg for status, HTTP and members', async (t) => {
    await until(
      async () => (await shell(`okapi status ${ADMIN}`)).exitCode === 0,
      'all serve',
      TIMEOUT_MS,
    );
    const level = `okapi log-level info --server ${await tunnel(t)}`;
    assert.equal(await succeed(`${level} ${ADMIN}`), 'info\n');
    assert.equal((await shell(`${level} ${GUEST}`)).exitCode, 1);
  });

  it('is backed up by the administrator, and by no other client', async (t) => {
    const backup = `okapi backup --server ${await tunnel(t)} backup`;
    assert.match((await shell(`${backup} ${GUEST}`)).stderr, /not those of the super user/);
    await succeed(`${backup} ${ADMIN}; okapi restore backup restored`);
    assert.match(await succeed('okapi snapshot dump restored'), /\/secret/);
  });

  it('refuses the certificate of a client on the port for elections', async () => {
    await ask(ports[0]!.election, await read('admin/client.pem'));
    const isLogged = async (): Promise<boolean> =>
      /not trusted.*no TLS connection with a peer|no TLS connection with a peer.*not trusted/.test(
        await read('data-1/zookeeper_server.out'),
      );
    await until(isLogged, 'the refusal is logged', TIMEOUT_MS);
  });

  it('answers curl', { skip: skipWithout('curl', '--version') }, async () => {
    const curl = 'curl -sSf --noproxy localhost --cacert ca.pem --cert client.pem';
    const url = `https://localhost:${ports[0]!.secure}/metrics`;
    assert.match(await succeed(`cd okapi-secure/client-guest; ${curl} ${url}`), /znode_count/);
  });

  it('serves kazoo', { skip: skipWithout(PYTHON, '-c', 'import kazoo') }, async () => {
    const files = "ca='ca.pem', certfile='client.pem', keyfile='client.pem'";
    const program = `from kazoo.client import KazooClient
k = KazooClient('localhost:${ports[1]!.secure}', use_ssl=True, ${files})
k.start(60); print(k.get('/secret')[0]); k.stop()`;
    assert.match(await succeed(`cd okapi-secure/admin; ${PYTHON} -c "${program}"`), /hush/);
  });

  it('takes a server of Apache ZooKeeper as a member, and serves zkCli', {
    skip: skipWithoutApache(),
  }, async (t) => {
    const apache = findApache();
    assert(apache.kind === 'found');
    const java = `"${apache.java}" -Xmx128m ${QUICK_JVM.join(' ')} -cp '${apache.classpath}'`;
    const printed = await succeed(`okapi secure add-member ${operandOf(ports[3]!)}`);
    assert.doesNotMatch(printed, /not replaced/);
    const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
    const pid = await succeed(`${java} ${main} okapi-secure/server-4/zoo.cfg >log 2>&1 & echo $!`);
    t.after(() => process.kill(Number(pid), 'SIGKILL'));
    assert.match(await succeed(/^ +(okapi member add .*)$/m.exec(printed)![1]!), /4 is a voter/);
    // A port in a line would accept plain text.
    assert.doesNotMatch(await succeed(`okapi get /zookeeper/config ${ADMIN}`), /;/);
    const zkCli = `${java} org.apache.zookeeper.ZooKeeperMain ${ADMIN.slice(1)}`;
    const server = `localhost:${ports[3]!.secure}`;
    assert.match(await succeed(`${zkCli} -server ${server} get /secret`), /^hush$/m);
    await succeed(`okapi member remove 4 ${ADMIN}; okapi secure revoke server-4`);
  });

  it('uses renewed certificates and refuses revoked ones, without a restart', async () => {
    const { secure } = ports[0]!;
    const [admin, guest] = [await read('admin/client.pem'), await read('client-guest/client.pem')];
    const first = await ask(secure, guest);
    assert.equal(first.reply, 'imok');
    // Server 3 does not receive the new list.
    const list = 'okapi-secure/server-3/revoked.pem';
    await succeed(`okapi secure renew; cp ${list} old; okapi secure revoke guest; cp old ${list}`);
    await until(
      async () => (await ask(secure, admin)).serial !== first.serial,
      'renewed',
      TIMEOUT_MS,
    );
    await until(async () => (await ask(secure, guest)).reply === '', 'revoked', TIMEOUT_MS);
    assert.equal((await ask(secure, await read('client-guest/client.pem'))).reply, '');
    assert.equal((await ask(secure, admin)).reply, 'imok');
    await succeed(`okapi set /secret new ${ADMIN}`);
    const refused = await succeed(`okapi status localhost:${secure} ${GUEST} 2>&1 || true`);
    assert.match(refused, /refuses the certificate of this client as revoked/);
    const difference = /^warning: ssl\.crl\.location is a file that revokes .* on server 3/m;
    await until(
      async () => difference.test(await succeed(`okapi status ${ADMIN}`)),
      'reported',
      TIMEOUT_MS,
    );
  });

  it('answers probes without a certificate on the port for metrics', async () => {
    const port = await freePort();
    const file = 'okapi-secure/server-1/zoo.cfg';
    const lines = `metricsProvider.httpPort=${port}\nmetricsProvider.httpHost=127.0.0.1\n`;
    await appendFile(path.join(temp.path, file), lines);
    await succeed(`okapi restart ${file}`);
    await until(
      async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok,
      'ready',
      TIMEOUT_MS,
    );
  });
});
