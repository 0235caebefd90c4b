/** `okapi status` for the ensembles of both servers. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, it } from 'node:test';
import { skipWithoutApache } from '../../support/apache-server.ts';
import { Ensemble, type MemberKind } from '../../support/ensemble.ts';
import { runOkapi } from '../../support/run-okapi.ts';
import { makeTempDir } from '../../support/temp-dir.ts';
import { until } from '../../support/until.ts';

const VERSIONS: Readonly<Record<MemberKind, string>> = {
  okapi: 'okapi \\d+\\.\\d+\\.\\d+',
  apache: '3\\.10\\.\\d+',
  'apache 3.9': '3\\.9\\.\\d+',
  'apache 3.8': '3\\.8\\.\\d+',
};

for (const kind of ['okapi', 'apache'] as const) {
  const skip = kind === 'okapi' ? false : skipWithoutApache();
  describe(`okapi status with three servers of ${kind}`, { skip }, () => {
    it('shows all members, one that is stopped, and the loss of the quorum', async (t) => {
      const ensemble = await Ensemble.make({ 1: { kind }, 2: { kind }, 3: { kind } });
      t.after(() => ensemble.remove());
      const temp = await makeTempDir('status');
      t.after(() => temp.remove());
      const members = [...ensemble.members.values()];
      const file = path.join(temp.path, 'zoo.cfg.dynamic');
      const lines = members.map(({ sid, line, address }) => `server.${sid}=${line};${address}\n`);
      await writeFile(file, lines.join(''));
      const [one = '', two = '', three = ''] = members.map(({ address }) => address);
      // `srvr` is all that Apache ZooKeeper permits by default.
      const config = { '4lw.commands.whitelist': 'srvr' };
      await Promise.all([ensemble.start(2, { config }), ensemble.start(3)]);
      await ensemble.start(1);
      const row = (address: string, role: string): RegExp =>
        new RegExp(`^${address} +${role} +0 +0 +[\\d.]+ ms +${VERSIONS[kind]}$`, 'm');
      const all = await runOkapi(['status', file]);
      assert.equal(all.exitCode, 0, all.stdout + all.stderr);
      assert.match(all.stdout, row(one, 'follower'));
      assert.match(all.stdout, row(two, 'follower'));
      assert.match(all.stdout, row(three, 'leader'));
      assert.match(all.stdout, /^The ensemble tolerates 1 more failure; no member is missing\.$/m);
      const some = await runOkapi(['status', `${two},${three}`]);
      assert.match(some.stdout, /^The ensemble tolerates 1 more failure; no member is missing\.$/m);
      // The server lines name no client ports, which only Okapi's members tell each other.
      assert.match(some.stdout, kind === 'okapi' ? row(one, 'follower') : /^server\.1 +follower /m);

      await ensemble.member(1).end('SIGTERM');
      const withoutOne = await runOkapi(['status', ensemble.connectString]);
      assert.equal(withoutOne.exitCode, 3, withoutOne.stdout);
      assert.match(withoutOne.stdout, new RegExp(`^${one} .* nothing listens on this port$`, 'm'));
      assert.match(
        withoutOne.stdout,
        new RegExp(`tolerates no more failures; 1 of 3 members is missing: ${one}\\.$`, 'm'),
      );

      await ensemble.member(2).end('SIGTERM');
      let alone = await runOkapi(['status', file]);
      await until(
        async () => {
          alone = await runOkapi(['status', file]);
          return alone.exitCode === 4;
        },
        () => `server 3 still serves: ${alone.stdout}`,
      );
      assert.match(alone.stdout, new RegExp(`^${three} .* runs, but has no leader yet$`, 'm'));
      assert.match(
        alone.stdout,
        /^The ensemble has no quorum, .*; 2 of 3 .* is running without a leader/m,
      );
    });
  });
}
