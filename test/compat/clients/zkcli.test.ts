/**
 * Unchanged zkCli (3.10, and 3.8 of Debian): a script of all its commands for Apache ZooKeeper and
 * for Okapi. The transcripts must be equal, including zxids.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { runProgram, skipUnless } from '../../support/program.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';
import { type Step, type Transcript, typeScript, ZKCLI_PATTERNS } from './typed-session.ts';
import { ZKCLI_3_9_SCRIPT, ZKCLI_CHROOT_SCRIPT, ZKCLI_SCRIPT } from './zkcli-script.ts';

const MAIN = 'org.apache.zookeeper.ZooKeeperMain';
const DEBIAN_SCRIPT = '/usr/share/zookeeper/bin/zkCli.sh';

type Launch = {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
};

type Version = {
  readonly name: string;
  readonly skip: string | false;
  readonly script: readonly Step[];
  /** Command that starts zkCli, without its own arguments. */
  readonly launch: () => Launch;
};

const VERSIONS: readonly Version[] = [
  {
    name: 'zkCli 3.10.0',
    skip: skipWithoutJavaSide(),
    script: ZKCLI_3_9_SCRIPT,
    launch: () => ({
      command: 'java',
      args: [...SMALL_JVM, '-cp', javaClasspath({ without: 'jline' }), MAIN],
    }),
  },
  {
    name: "Debian's zkCli.sh",
    skip: skipUnless(existsSync(DEBIAN_SCRIPT), 'the Debian package zookeeper is not installed'),
    script: ZKCLI_SCRIPT,
    launch: () => ({
      command: DEBIAN_SCRIPT,
      args: [],
      env: { CLIENT_JVMFLAGS: SMALL_JVM.join(' '), JVMFLAGS: '-Dlog4j.rootLogger=OFF' },
    }),
  },
];

type Transcripts = { readonly all: Transcript; readonly chrooted: Transcript };

function type(
  launch: Launch,
  connectArgs: readonly string[],
  script: readonly Step[],
): Promise<Transcript> {
  const client = {
    ...launch,
    args: [...launch.args, ...connectArgs],
    ...ZKCLI_PATTERNS,
  };
  return typeScript(client, script);
}

async function transcripts(t: TestContext, target: Target, version: Version): Promise<Transcripts> {
  const server = await target.start(t, { config: { enforceQuota: 'true' } });
  const address = `127.0.0.1:${server.port}`;
  const connect = ['-timeout', '10000', '-server'];
  const launch = version.launch();
  const all = await type(launch, [...connect, address], version.script);
  const chroot = ['-waitforconnection', ...connect, `${address}/app`];
  const chrooted = await type(launch, chroot, ZKCLI_CHROOT_SCRIPT);
  return { all, chrooted };
}

/** Lines without a defined order, because Apache reads them from hash tables. */
const UNORDERED_LINES = /^> (whoami|getAcl \/both)\n/;
const UNORDERED_LIST = /^> getEphemerals.*\n\[/;

/**
 * Removes what may differ between two servers and two runs: session ids, clocks, ports, and
 * undefined orders. Zxids, versions and everything else must be equal.
 */
function normalise(answer: string): string {
  const plain = answer
    .replace(/\b0x1[0-9a-f]{14}\b/g, '<session>')
    .replace(/\b127\.0\.0\.1:\d{4,5}\b/g, '<server>')
    .replace(/^([cm]time) = .*$/gm, '$1 = <time>');
  if (UNORDERED_LINES.test(plain)) return plain.split('\n').sort().join('\n');
  if (!UNORDERED_LIST.test(plain)) return plain;
  return plain.replace(/\[(.*)\]/, (_, list: string) => `[${list.split(', ').sort().join(', ')}]`);
}

/**
 * Returns the events without the last «Closed», because zkCli sometimes exits before it prints that
 * event.
 */
function eventsOf({ events }: Transcript): string[] {
  const normal = events.map(normalise);
  return /state:Closed\b/.test(normal.at(-1) ?? '') ? normal.slice(0, -1) : normal;
}

function assertSame(ours: Transcript, theirs: Transcript): void {
  // The steps are compared one by one, because the first difference with its command is more
  // helpful than a diff of the whole output.
  for (const [step, answer] of theirs.answers.entries()) {
    assert.equal(normalise(ours.answers[step] ?? ''), normalise(answer));
  }
  assert.deepEqual(eventsOf(ours), eventsOf(theirs));
  assert.equal(ours.exitCode, theirs.exitCode);
}

for (const version of VERSIONS) {
  test(`${version.name} prints the same for Okapi as for Apache ZooKeeper`, {
    skip: version.skip || APACHE.skip || OKAPI.skip,
  }, async (t) => {
    const theirs = await transcripts(t, APACHE, version);
    const ours = await transcripts(t, OKAPI, version);
    await t.test('all commands', () => assertSame(ours.all, theirs.all));
    await t.test('below a chroot', () => assertSame(ours.chrooted, theirs.chrooted));
  });
}

/** Another thread prints these two parts, anywhere in the command's output, or never. */
const CONNECTION_NEWS = /\nWATCHER::\n|\nWatchedEvent state:.*\n/g;

test('single zkCli commands have the same output and exit code, with the options of a script', {
  skip: skipWithoutJavaSide() || APACHE.skip || OKAPI.skip,
}, async (t) => {
  const clientConfig = path.join(makeFolder('zkcli'), 'client.cfg');
  await writeFile(clientConfig, 'zookeeper.request.timeout=20000\n');
  const commands: readonly (readonly string[])[] = [
    ['-waitforconnection', 'create', '/once', 'data'],
    ['-r', 'get', '-s', '/once'],
    ['-client-configuration', clientConfig, 'ls', '/'],
    ['-timeout', '5000', 'create', '/once'],
    ['get', '/nothing'],
    ['deleteall', '/once'],
    // Without this option the program may end before it is connected.
    ['-waitforconnection', 'nonsense'],
  ];
  const classpath = javaClasspath();
  const answers: string[][] = [];
  for (const target of [APACHE, OKAPI]) {
    const server = await target.start(t);
    const said: string[] = [];
    for (const command of commands) {
      const result = await runProgram({
        command: 'java',
        args: [
          ...SMALL_JVM,
          // The log lines of the program contain the time.
          '-Dokapi.log.level=OFF',
          '-cp',
          classpath,
          MAIN,
          '-server',
          `127.0.0.1:${server.port}`,
          ...command,
        ],
        timeoutMs: 60_000,
      });
      const output = `${result.stdout}${result.stderr}`.replace(CONNECTION_NEWS, '');
      said.push(normalise(`> ${command.join(' ')}\n${output}exit ${result.exitCode}`));
    }
    answers.push(said);
  }
  assert.deepEqual(answers[1], answers[0]);
});
