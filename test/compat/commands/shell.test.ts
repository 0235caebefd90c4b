/**
 * The same scripts for zkCli 3.10.0 with Apache's server, and for `okapi shell` with both servers.
 * Output, streams and exit codes must be equal; docs/shell.md lists the differences.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { freePort } from '../../support/free-port.ts';
import { type ProgramResult, runProgram } from '../../support/program.ts';
import { inRepository } from '../../support/repository.ts';
import { APACHE, OKAPI, type Target } from '../../support/targets.ts';
import { type Step, typeScript, ZKCLI_PATTERNS } from '../clients/typed-session.ts';
import { ZKCLI_3_9_SCRIPT, ZKCLI_CHROOT_SCRIPT } from '../clients/zkcli-script.ts';
import { javaClasspath, SMALL_JVM, skipWithoutJavaSide } from '../java-side.ts';

type Launch = { readonly command: string; readonly args: readonly string[] };

const SHELL: Launch = {
  command: process.execPath,
  args: [inRepository('dist/cli/main.js'), 'shell'],
};

function zkCli(): Launch {
  const options = [...SMALL_JVM, '-Dokapi.log.level=OFF', '-Dfile.encoding=UTF-8'];
  const classpath = javaClasspath({ without: 'jline' });
  return {
    command: 'java',
    args: [...options, '-cp', classpath, 'org.apache.zookeeper.ZooKeeperMain'],
  };
}

/** Quoting, forms of options, and errors that the script of all commands lacks. */
const ODD_LINES: readonly string[] = [
  'create /odd {"a":"b"}',
  'get /odd',
  `set /odd "it's"`,
  'get /odd',
  'set /odd "open quote',
  'get /odd',
  'set /odd "a b"c',
  'get /odd',
  '  set\t/odd   grüße→\\n  ',
  'get -sx /odd',
  'set /odd -5',
  'set /odd -- -5',
  'set /odd -',
  'set /odd -Dkey=value',
  'set /odd x --help',
  'set -v6 /odd y',
  'set -v=7 -v 0 /odd z',
  'set -v -s /odd z',
  'set -s=1 /odd z',
  'set -v',
  'set -b /odd AP8QIDAAAAAAAAAAAAAAAAAAAAA',
  'get -x /odd',
  'get -b /odd',
  'set /odd ""',
  'get -x /odd',
  'get',
  'printwatches off',
  'get /odd true',
  'ls /odd true',
  'stat /odd true',
  'ls -? /odd',
  'create -es /odd/',
  'create -t x /odd/t',
  'create -c -t 5 /odd/t',
  'create /odd/a x nonsense',
  'create /odd/a x world:anyone:rxcdwa,nonsense,',
  'create /odd/a/b x digest:a%}:b:r,world:anyone:cdrwa',
  'getAcl /odd/a/b',
  'create /odd/a/b/c x world:anyone:r',
  'setAcl -R -v 7 /odd/a/b/c world:anyone:r',
  'ls ""',
  'ls /odd/..',
  'ls /odd/../a',
  'ls /odd/.a/...',
  'ls /odd/\ue000',
  'ls /odd/😀',
  'setquota -n 1 /odd/a',
  'setquota -n 1 /odd',
  'setquota -B 1 /odd/a/b',
  'setquota -n 1 -b 1 /odd',
  'setquota -n x /odd',
  'setquota -b -1 /odd',
  'setquota -b 9223372036854775807 /odd/a',
  'listquota /odd/a',
  'listquota /',
  'delquota -n -b /odd/a',
  'delquota /odd/a',
  'reconfig -v x -add a',
  'reconfig -members a -remove 1',
  'reconfig -file /nowhere/zoo.cfg',
  'version 1',
  'whoami -x',
  'delete /odd/a/b/c 99',
  'deleteall -b x /odd',
  'deleteall -b 0 /odd',
  ' ',
  '# no comments',
  'rmr /odd',
  'help',
  'exit',
  'history',
  'set -v x /odd y',
  'create /never',
];

/** Removes session ids, times, ports, stack traces, and orders that hash tables decide. */
function normalise(text: string): string {
  const plain = text
    .replace(/\b0x1[0-9a-f]{14}\b/g, '<session>')
    .replace(/\b127\.0\.0\.1:\d{4,5}\b/g, '<server>')
    .replace(/^([cm]time = )(?!Thu Jan 01 .* 1970)\w{3} \w{3} \d\d [\d:]{8} (\w+) \d{4}$/gm, '$1$2')
    .replace(/^(ZooKeeper CLI version: 3)\.\d+\.\d+-.*, built on .*$/m, '$1')
    .replace(/^\tat .*\n/gm, '');
  if (/^> (whoami|getAcl \/both)\n/.test(plain)) return plain.split('\n').sort().join('\n');
  if (!plain.startsWith('> getEphemerals')) return plain;
  return plain.replace(/\[(.*)\]/, (_, list: string) => `[${list.split(', ').sort().join(', ')}]`);
}

async function run(launch: Launch, args: readonly string[], input = ''): Promise<ProgramResult> {
  const { exitCode, stdout, stderr } = await runProgram({
    command: launch.command,
    args: [...launch.args, ...args],
    env: { TZ: 'Europe/Berlin', LC_ALL: 'C.UTF-8' },
    input,
    timeoutMs: 60_000,
  });
  return { exitCode, stdout: normalise(stdout), stderr: normalise(stderr) };
}

async function type(launch: Launch, server: string, script: readonly Step[]): Promise<string[]> {
  const { answers, events, exitCode } = await typeScript(
    {
      ...launch,
      args: [...launch.args, '-timeout', '10000', '-server', server],
      ...ZKCLI_PATTERNS,
    },
    script,
  );
  return [...answers, ...events, `exit ${exitCode}`].map(normalise);
}

/** Returns all that a program prints for the scripts, on a new server. */
async function transcript(t: TestContext, launch: Launch, target: Target): Promise<unknown[]> {
  const { port } = await target.start(t, { config: { enforceQuota: 'true' } });
  const server = `127.0.0.1:${port}`;
  const said: unknown[] = await type(launch, server, ZKCLI_3_9_SCRIPT);
  said.push(...(await type(launch, `${server}/app`, ZKCLI_CHROOT_SCRIPT)));
  const options = ['-waitforconnection', '-server', server];
  const odd = await run(launch, options, `${ODD_LINES.join('\r\n')}\r\n`);
  // zkCli ends the errors of setAcl -R without a line feed.
  const lines = odd.stdout.replace(/(NoAuth for \/odd\/a\/b\/c)\n?/, '$1\n').split('\n');
  said.push(...lines, ...odd.stderr.split('\n'), odd.exitCode);
  said.push(await run(launch, [...options, 'get', '/app/with space']));
  // These zxids depend on when the session that zkCli has left open expires.
  return said.map((it) => (/^.Zxid = /.test(String(it)) ? 'zxid' : it));
}

const skip = skipWithoutJavaSide() || APACHE.skip || OKAPI.skip;

test('okapi shell answers scripts as zkCli does', { skip }, async (t) => {
  const expected = await transcript(t, zkCli(), APACHE);
  for (const target of [APACHE, OKAPI]) {
    await t.test(`with ${target.name}`, async (t) => {
      const actual = await transcript(t, SHELL, target);
      const differences = expected
        .map((theirs, at) => ({ theirs, ours: actual[at] }))
        .filter(({ theirs, ours }) => JSON.stringify(theirs) !== JSON.stringify(ours));
      assert.deepEqual(differences.slice(0, 10), []);
      assert.equal(actual.length, expected.length);
    });
  }
});

test('without a server, okapi shell fails as zkCli does', { skip }, async () => {
  const args = ['-server', `127.0.0.1:${await freePort()}`];
  const script = 'addauth digest a:b\nsync /\ncreate /a\n';
  const expected = await run(zkCli(), args, script);
  assert.equal(expected.exitCode, 1);
  assert.deepEqual(await run(SHELL, args, script), expected);
  const waiting = await run(SHELL, [...args, '-timeout', '200', '-waitforconnection', 'ls', '/']);
  assert.equal(waiting.exitCode, 1);
  assert.match(waiting.stderr, /IOException: .* ConnectionLoss\n$/);
});
