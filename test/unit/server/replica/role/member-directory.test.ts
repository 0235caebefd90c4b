import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberReport, parseMemberReport } from '../../../../../health/member-report.ts';
import { LeadingRole } from '../../../../../server/replica/role/leader/leading-role.ts';
import { MemberDirectory } from '../../../../../server/replica/role/member-directory.ts';
import { Revocations } from '../../../../../server/replica/role/revocations.ts';
import { issue, listOf } from '../../../../support/pki.ts';
import { Random } from '../../../../support/random.ts';
import { EnsembleScript } from '../../ensemble-script.ts';

async function reportOf(script: EnsembleScript, sid: number): Promise<MemberReport> {
  await script.run(100);
  const text = await script.client(sid).word('memb');
  assert.doesNotMatch(text, /super:/);
  return parseMemberReport(text) ?? assert.fail(text);
}

test('every member knows the client ports of all, and the leader lists its learners', async () => {
  const script = await EnsembleScript.start({ observerCount: 1 });
  const leader = await reportOf(script, script.inMode('leader'));
  for (const sid of script.sids) {
    const report = await reportOf(script, sid);
    assert.deepEqual(
      [report.id, report.leaderId, report.epochIds],
      [sid, leader.id, leader.epochIds],
    );
    const ports = report.addresses.map(({ id, plain }) => `${id}:${plain?.port}`);
    assert.deepEqual(ports.sort(), ['1:2181', '2:2181', '3:2181', '4:2181']);
    if (sid === leader.id) continue;
    assert.deepEqual(
      leader.learners.find(({ id }) => id === sid),
      {
        id: sid,
        isObserver: sid === 4,
        isWitness: false,
        instance: report.instance,
        differences: [],
      },
    );
  }
});

test('the leader reports different settings without secrets, and the server follows', async () => {
  const script = await EnsembleScript.start({
    observerCount: 1,
    settings: { '4lw.commands.whitelist': 'srvr,conf' },
    config: { superDigest: 'super:one' },
    configOf: {
      4: { extendedTypesEnabled: true, superDigest: 'super:two', superCertificate: 'CN=super:' },
    },
  });
  const { learners } = await reportOf(script, script.inMode('leader'));
  assert.deepEqual(
    learners.flatMap(({ id, differences }) => differences.map((it) => ({ id, ...it }))),
    [
      { id: 4, key: 'extendedTypesEnabled', value: 'true', expected: 'false' },
      { id: 4, key: 'X509AuthenticationProvider.superUser', value: '***', expected: '' },
    ],
  );
});

test('without conf in the whitelist, a report names the keys that differ and no value', async () => {
  const script = await EnsembleScript.start({
    observerCount: 1,
    settings: { '4lw.commands.whitelist': 'srvr' },
    configOf: { 4: { skipAcl: true } },
  });
  const { learners, settings } = await reportOf(script, script.inMode('leader'));
  assert.equal(settings, null);
  assert.deepEqual(
    learners.flatMap(({ differences }) => differences),
    [{ key: 'skipACL', value: '***', expected: '***' }],
  );
});

test('a damaged report or packet is rejected or read, and never throws', async () => {
  const script = await EnsembleScript.start();
  const report = await reportOf(script, script.inMode('leader'));
  const note = { challenge: 'a', addresses: report.addresses, differences: [] };
  const directory = new MemberDirectory({
    serverId: 1,
    config: script.ensemble.member(1).config,
    ownPorts: () => ({ plain: null, secure: null }),
    newNonce: () => 'nonce',
    log: { warn: () => {} },
  });
  const random = new Random(1);
  const damaged = (value: object): string => {
    const tokens = JSON.stringify(value).match(/"[^"]*"|\w+|./g) ?? [];
    tokens[random.below(tokens.length)] = random.pick([
      'null',
      '[]',
      '{}',
      '-1',
      '1e99',
      '"a"',
      '',
    ]);
    return tokens.join('');
  };
  for (let count = 0; count < 2000; count++) {
    directory.onLeaderNote(Buffer.from(damaged(note)));
    const addresses = [
      ...directory.addresses,
      ...(parseMemberReport(damaged(report))?.addresses ?? []),
    ];
    for (const { id, plain } of addresses) {
      assert.ok(Number.isSafeInteger(id) && (plain === null || plain.port === 2181));
    }
  }
});

test('further fields of an address are not passed on, however deeply they are nested', async () => {
  const script = await EnsembleScript.start();
  const { role } = script.ensemble.member(script.inMode('leader')).peer!.member!;
  assert.ok(role instanceof LeadingRole);
  const learners = [...role.leader.learners];
  const directory = new MemberDirectory({
    serverId: 9,
    config: script.ensemble.member(1).config,
    ownPorts: () => ({ plain: null, secure: null }),
    newNonce: () => 'nonce',
    log: { warn: () => {} },
  });
  const plain = `{"host":null,"port":2181,"later":${'['.repeat(8000)}${']'.repeat(8000)}}`;
  const profile = `{"instance":"a","plain":${plain},"secure":null,"settings":{}}`;
  directory.onProfile(learners[0]!, Buffer.from(profile), learners);
  assert.deepEqual(directory.addresses.at(-1)?.plain, { host: null, port: 2181 });
});

test('members compare only whether a secret is set', async () => {
  const key = 'DigestAuthenticationProvider.superDigest';
  const script = await EnsembleScript.start({ config: { superDigest: 'super:one' } });
  const { role } = script.ensemble.member(script.inMode('leader')).peer!.member!;
  assert.ok(role instanceof LeadingRole);
  const directory = new MemberDirectory({
    serverId: 9,
    config: script.ensemble.member(1).config,
    ownPorts: () => ({ plain: null, secure: null }),
    newNonce: () => 'nonce',
    log: { warn: () => {} },
  });
  const note = JSON.stringify({ challenge: 'a', offers: {}, addresses: [], differences: [] });
  const { settings } = JSON.parse(`${directory.onLeaderNote(Buffer.from(note))}`);
  assert.deepEqual([settings.superUser, settings[key]], ['', '***']);
  const [learner] = role.leader.learners;
  const counts = ['***', ''].map((value) => {
    const profile = { instance: 'i', plain: null, secure: null, settings: { [key]: value } };
    directory.onProfile(learner!, Buffer.from(JSON.stringify(profile)), []);
    return directory.examined(learner!).differences.length;
  });
  assert.deepEqual(counts, [0, 1]);
});

test('revocation lists are compared by what they revoke, and each difference is logged once', async () => {
  const script = await EnsembleScript.start();
  const { role } = script.ensemble.member(script.inMode('leader')).peer!.member!;
  assert.ok(role instanceof LeadingRole);
  const learner = [...role.leader.learners][0]!;
  const warnings: string[] = [];
  const directoryOf = (revocations: Revocations) =>
    new MemberDirectory({
      serverId: 9,
      config: script.ensemble.member(1).config,
      revocations: () => revocations.values,
      ownPorts: () => ({ plain: null, secure: null }),
      newNonce: () => 'nonce',
      log: { warn: (_, message) => warnings.push(message) },
    });
  const [ofLeader, ofLearner] = [new Revocations(), new Revocations()];
  const leader = directoryOf(ofLeader);
  ofLeader.onChange(() => leader.compare(learner));
  ofLearner.onChange(() => leader.onProfile(learner, directoryOf(ofLearner).profile(), []));
  const root = issue({ name: 'root', isAuthority: true });
  const [a, b] = [issue({ name: 'a', by: root }), issue({ name: 'b', by: root })];
  const steps = [
    [ofLeader, [a]],
    [ofLearner, [a]],
    [ofLearner, [b]],
    [ofLeader, [a, b]],
    [ofLearner, [b, a]],
  ] as const;
  const found = steps.map(([member, revoked]) => {
    member.set('client', { revocation: { lists: [listOf(root, { revoked })], fetches: false } });
    leader.compare(learner);
    return leader
      .examined(learner)
      .differences.map(({ key }) => key)
      .join();
  });
  assert.deepEqual(found, ['', '', 'ssl.crl.location', 'ssl.crl.location', '']);
  assert.deepEqual(
    warnings.map((it) => /copy the newest file/.test(it)),
    [true, true],
  );
});
