/** `okapi member` changes the members of running ensembles of both servers. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { digestId } from '../../../client/digest-id.ts';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble } from '../../support/ensemble.ts';
import type { ProgramResult } from '../../support/program.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { until } from '../../support/until.ts';

const AUTH = ['--auth', 'digest:super:secret'] as const;

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'okapi' ? false : skipWithoutApache();
  describe(`okapi member with servers of ${kind}`, { skip }, () => {
    it('grows an ensemble, replaces a member, and refuses unsafe changes', async (t) => {
      const plan = { kind };
      const ensemble = await Ensemble.make(
        { 1: plan, 2: plan, 3: plan, 4: plan, 5: plan },
        {
          config: { reconfigEnabled: 'true' },
          properties: {
            'zookeeper.DigestAuthenticationProvider.superDigest': digestId('super', 'secret'),
          },
        },
      );
      t.after(() => ensemble.remove());
      const okapi = (...args: readonly string[]): Promise<ProgramResult> =>
        runOkapi(['member', ...args, '--server', ensemble.connectString]);
      const succeeds = async (...args: readonly string[]): Promise<string> => {
        const { exitCode, stdout, stderr } = await okapi(...args);
        assert.equal(exitCode, 0, `${args}: ${stdout}${stderr}`);
        return stdout;
      };
      const fails = async (why: RegExp, ...args: readonly string[]): Promise<void> => {
        const { exitCode, stderr } = await okapi(...args);
        assert.equal(exitCode, 1, stderr);
        assert.match(stderr, why);
      };
      const addressOf = (sid: number): string => {
        const { client, quorum, election } = ensemble.member(sid).ports;
        return `127.0.0.1:${quorum}:${election};127.0.0.1:${client}`;
      };
      /** Starts a server with the files that a command writes on its machine. */
      const startPrepared = async (sid: number, ...command: readonly string[]): Promise<void> => {
        const member = ensemble.member(sid);
        const file = path.join(member.dataDir, 'prepared.cfg');
        await succeeds(
          ...command,
          '--write',
          file,
          '--data-dir',
          path.join(member.dataDir, 'data'),
        );
        const lines = (await readFile(file, 'utf8')).trim().split('\n').slice(1);
        const settings = lines.map((line) => line.split(/=(.*)/s) as [string, string]);
        const config = Object.fromEntries(settings.filter(([key]) => key !== 'dataDir'));
        await member.start({ ...config, initLimit: '60', syncLimit: '30' });
      };
      const first = [1, 2, 3];
      const lines = first.map((sid) => [`server.${sid}`, addressOf(sid)] as const);
      const config = { ...ensemble.configOf(1, first), ...Object.fromEntries(lines) };
      await Promise.all(first.map((sid) => ensemble.member(sid).start(config)));

      const { ports } = ensemble.member(2);
      const upToDate = new RegExp(
        `^ *2 +127\\.0\\.0\\.1:${ports.quorum}:${ports.election} .* voter +\\w+ +0$`,
        'm',
      );
      let list = '';
      // The session of the command is a transaction, which a follower can receive a moment later.
      await until(
        async () => {
          list = await succeeds('list');
          return upToDate.test(list);
        },
        () => list,
      );
      assert.match(list, /^ *id +address +clients +role +state +lag$/m);

      const wrong = ['--auth', 'digest:super:wrong', '--wait', '1'];
      await fails(/--auth is missing or wrong; add/, 'add', addressOf(4), ...wrong);
      await startPrepared(4, 'add', addressOf(4));
      await fails(/only the superuser/, 'add', addressOf(4));
      assert.match(await succeeds('add', addressOf(4), ...AUTH), /^server 4 is a voter$/m);
      assert.match(await succeeds('add', addressOf(4), ...AUTH), /is a member already/);

      await startPrepared(5, 'replace', '3', addressOf(5));
      const replaced = await succeeds('replace', '3', addressOf(5), ...AUTH);
      assert.match(replaced, /server 5 is a voter, and server 3 is removed/);
      await ensemble.member(3).end('SIGTERM');
      assert.match(await succeeds('remove', '4', ...AUTH), /^The ensemble has 3 voters/m);
      await ensemble.member(4).end('SIGTERM');

      await fails(/tolerate no failure; add another member first/, 'remove', '5', ...AUTH);
      await ensemble.member(1).end('SIGTERM');
      await fails(/no quorum: of its 2 voters, server 1 is not in service/, 'remove', '5', ...AUTH);
      const rows = (await succeeds('list', '--json'))
        .trim()
        .split('\n')
        .map((row) => JSON.parse(row));
      assert.deepEqual(
        rows.slice(0, -1).map(({ id }) => id),
        [1, 2, 5],
      );
      assert.equal(rows[0].state, 'nothing listens on this port');
    });
  });
}
