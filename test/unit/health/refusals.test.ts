/** The causes that servers report, and how commands word them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Target } from '../../../cli/command/context.ts';
import { explainRefusal } from '../../../cli/command/explain-refusal.ts';
import { Shell, type ShellPorts } from '../../../cli/data/shell/shell.ts';
import { ShellSession } from '../../../cli/data/shell/shell-session.ts';
import { ZkCli, type ZkCliHost } from '../../../cli/data/shell/zkcli/zkcli.ts';
import { judgeEnsemble } from '../../../health/ensemble-verdict.ts';
import { learnEnsemble } from '../../../health/learn-ensemble.ts';
import { ErrorCode } from '../../../protocol/error-code.ts';
import { CLIENT_PORT } from '../../sim/ensemble/sim-process.ts';
import { fourLetterWord } from '../../support/four-letter-word.ts';
import { startCli } from '../../support/in-process-cli.ts';
import { until } from '../../support/until.ts';
import { linesOf, MODEL_KINDS, ModelNetwork } from '../cli/connect/members/model-network.ts';
import { EnsembleScript } from '../server/ensemble-script.ts';

const LOW_DISK = { diskLowWaterInKb: String(2 ** 40) };

test('a refused command names the cause, and the remedy', async (t) => {
  const { okapi } = await startCli(t, LOW_DISK);
  await until(async () => (await okapi('status')).exitCode === 5);
  for (const line of ['create /a', 'create -p /a/b', 'set / longer', 'cp /zookeeper/quota /b']) {
    const { exitCode, err } = await okapi(line);
    assert.equal(exitCode, 1, line);
    assert.match(err, /\nThe server refuses writes that add data: .* is low on disk space; free/);
  }
});

test("the prompt of the shell adds the cause to Apache's line, and a script does not", async (t) => {
  const { client, port } = await startCli(t, LOW_DISK);
  const session = new ShellSession(port.address, { open: () => client, onState: () => {} });
  const askWord = (_: unknown, word: string) => fourLetterWord(port.port, word);
  for (const [mode, text] of [
    ['script', /^KeeperErrorCode = SystemError for \/a$/],
    ['prompt', /^KeeperErrorCode = SystemError for \/a\nThe server refuses .* low on disk space/],
  ] as const) {
    const errors: string[] = [];
    const ports = {
      session,
      zkCli: new ZkCli(session, {} as ZkCliHost),
      entries: [],
      target: { servers: { usesTls: false, askWord } },
      error: (line: string) => errors.push(line),
    } as unknown as ShellPorts;
    await new Shell(mode, ports).runLine('create /a', new AbortController().signal);
    assert.match(errors.join('\n'), text);
  }
});

test('the cause needs no word beyond srvr, and reveals no figures or paths', async (t) => {
  const { okapi, port } = await startCli(t, { ...LOW_DISK, '4lw.commands.whitelist': 'ruok' });
  const refused = await okapi('create /a');
  assert.match(refused.err, /low on disk space or memory \(SYSTEMERROR\)\nThe server refuses/);
  assert.match(await fourLetterWord(port.port, 'srvr'), /\nRefusal causes: disk\n$/);
});

test('servers that report no cause get no session, and their log is named', async () => {
  for (const kind of MODEL_KINDS) {
    const network = new ModelNetwork();
    network.add(kind, linesOf(1, 2, 3));
    const askWord = network.askWord.bind(network);
    const servers = { usesTls: false, askWord, askSession: () => assert.fail('a session') };
    const target = { connectString: 'zk2:2181/app', servers } as unknown as Target;
    assert.match(
      await explainRefusal({ code: ErrorCode.SYSTEMERROR, path: '/' }, [target], null),
      /^No server reports the cause; .* log/,
    );
  }
});

test('a limit of connections is reported when clients have reached it, not probes', async (t) => {
  for (const [key, exitCode] of [
    ['maxCnxns', 5],
    ['maxClientCnxns', 0],
  ] as const) {
    const below = await startCli(t, { [key]: '2' });
    assert.equal((await below.okapi('status')).out, 'Mode: standalone');
    const status = await (await startCli(t, { [key]: '1' })).okapi('status --json');
    assert.equal(status.exitCode, exitCode);
    assert.deepEqual(JSON.parse(status.lines[0]!).refusalCauses, [key]);
  }
});

test('a leader without clients reports its causes, although it does not answer srvr', async () => {
  const script = await EnsembleScript.start({ settings: { leaderServes: 'no' } });
  const { members } = script.ensemble;
  const judge = async () => {
    const replies = new Map<string, string>();
    for (const { name, sid } of members) {
      for (const word of ['srvr', 'memb', 'load'])
        replies.set(`${name} ${word}`, await script.client(sid).word(word));
    }
    const named = members.map(({ name }) => ({ host: name, port: CLIENT_PORT }));
    const ensemble = await learnEnsemble(
      { named },
      {
        usesTls: false,
        askWord: async ({ host }, word) => replies.get(`${host} ${word}`) ?? '',
        askSession: async () => null,
      },
    );
    return judgeEnsemble(ensemble);
  };
  assert.equal((await judge()).exitCode, 0);
  for (const { sid, ops } of members) {
    if (script.modeOf(sid) === 'follower') ops!.http.commands.maintenance!.drain(0);
  }
  const { refuses, text } = await judge();
  assert.deepEqual(refuses, ['clients']);
  assert.match(text, /are drained; .* is leading with leaderServes=no/);
});
