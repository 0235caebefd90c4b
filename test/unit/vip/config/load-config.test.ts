import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnosticText, locationText } from '../../../../vip/config/diagnostics.ts';
import type { LoadedConfig } from '../../../../vip/config/load-config.ts';
import type { VrrpInstance } from '../../../../vip/config/model.ts';
import { loadText } from '../../../support/config-files.ts';

/** Returns a configuration with one instance, and more lines in its block. */
function withInstance(lines: string): string {
  return `vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 1\n ${lines}\n}\n`;
}

async function instanceOf(lines: string): Promise<VrrpInstance> {
  const { config } = await loadText(withInstance(`virtual_ipaddress {\n 10.0.0.1\n }\n ${lines}`));
  return config.instances[0]!;
}

function errorsOf({ diagnostics }: LoadedConfig): readonly string[] {
  return diagnostics.filter(({ severity }) => severity === 'error').map(diagnosticText);
}

test('loadConfig fills in keepalived’s defaults', async () => {
  const instance = await instanceOf('');
  const { priority, startsAsMaster, leaseMs, nopreempt, preemptDelayMs, smtpAlert } = instance;
  assert.deepEqual(
    { priority, startsAsMaster, leaseMs, nopreempt, preemptDelayMs, smtpAlert },
    {
      priority: 100,
      startsAsMaster: false,
      leaseMs: 3000,
      nopreempt: false,
      preemptDelayMs: 0,
      smtpAlert: true,
    },
  );
  assert.deepEqual(instance.announcements, {
    delayMs: 5000,
    repeat: 5,
    refreshMs: 0,
    refreshRepeat: 1,
  });
  assert.equal((await instanceOf('state MASTER')).priority, 255);
  assert.equal((await instanceOf('advert_int 0.1')).leaseMs, 1000);
  assert.equal((await instanceOf('preempt_delay 5s')).preemptDelayMs, 5000);
  assert.equal((await instanceOf('preempt_delay 300')).preemptDelayMs, 300_000);
});

test('loadConfig takes the defaults of an instance from global_defs', async () => {
  const { config } = await loadText(`${withInstance('notify "/n.sh a"\n garp_master_repeat 2')}
    global_defs {
      smtp_alert off
      smtp_alert_checker on
      script_user nobody :nogroup
      vrrp_garp_master_delay 7
      vrrp_garp_master_repeat 9
      notification_email { a@example.org, b@example.org
        c@example.org }
      smtp_server mail.example.org:465
    }`);
  const [instance] = config.instances;
  assert.equal(instance!.smtpAlert, false);
  assert.deepEqual(instance!.notify.any!.user, { user: 'nobody', group: 'nogroup' });
  assert.deepEqual(instance!.notify.any!.argv, ['/n.sh', 'a']);
  assert.equal(instance!.announcements.delayMs, 7000);
  assert.equal(instance!.announcements.repeat, 2);
  const { mail, routerId } = config.global;
  assert.equal(routerId, 'ka1.example.org');
  assert.deepEqual(mail.to, ['a@example.org', 'b@example.org', 'c@example.org']);
  assert.deepEqual([mail.host, mail.port], ['mail.example.org', 465]);
  assert.equal(mail.from, 'keepalived@ka1.example.org');
  assert.equal(config.okapi.smtpTls, 'implicit');
});

test('loadConfig reads the lines of @okapi, wherever they stand', async () => {
  const { config, diagnostics } = await loadText(`@okapi ensemble zk1:2181, zk2:2181/vip
    ${withInstance('@okapi fence none\n @okapi on_ensemble_los ask_peers')}
    @okapi smtp_user me\n@okapi smtp_tls maybe\n@^okapi priority 7`);
  assert.equal(config.okapi.ensemble, 'zk1:2181,zk2:2181/vip');
  assert.equal(config.okapi.fence, 'none');
  assert.equal(config.okapi.onEnsembleLoss, 'release');
  assert.equal(config.okapi.smtpTls, 'starttls');
  assert.deepEqual(
    diagnostics.map(({ what, remedy }) => [what, remedy]),
    [
      ['@okapi on_ensemble_los is unknown', 'did you mean @okapi on_ensemble_loss?'],
      ['@okapi smtp_tls maybe does not exist', 'choose off, starttls, implicit'],
    ],
  );
});

test('loadConfig warns of an instance that cannot ask its peers', async () => {
  const warnings = async (lines: string) =>
    (
      await loadText(withInstance(`@okapi on_ensemble_loss ask_peers\n${lines}`))
    ).diagnostics.filter(({ what }) => what.startsWith('ask_peers')).length;
  const peers = 'unicast_src_ip 10.0.0.1\n unicast_peer {\n 10.0.0.2\n }\n';
  assert.equal(await warnings(peers), 1);
  assert.equal(await warnings(`${peers}authentication {\n auth_type PASS\n auth_pass a\n }`), 0);
});

test('loadConfig refuses a missing }, and names the block and the line that follows it', async () => {
  const cases: readonly (readonly [text: string, error: string])[] = [
    [
      withInstance('authentication {\n auth_type PASS\n virtual_ipaddress {\n 10.0.0.1\n }'),
      'keepalived.conf:4: the block authentication has no }: okapi vip does not start; ' +
        'write } before keepalived.conf:6',
    ],
    [
      `${withInstance('priority 5').replace('\n}\n', '\n')}vrrp_instance VI_2 {\n}`,
      'keepalived.conf:1: the block vrrp_instance VI_1 has no }: okapi vip does not start; ' +
        'write } before keepalived.conf:5',
    ],
    [
      'vrrp_script a {\n script "/bin/true"',
      'keepalived.conf:1: the block vrrp_script a has no }: okapi vip does not start; ' +
        'write } at the end of the file',
    ],
  ];
  for (const [text, error] of cases) {
    const loaded = await loadText(text);
    assert.equal(loaded.canStart, false);
    assert.deepEqual(errorsOf(loaded), [error]);
  }
});

test('loadConfig keeps the block of a line that has more words than it needs', async () => {
  const { config } = await loadText(`virtual_server 10.0.0.1 80 {
    protocol TCP lb_algo rr
    real_server 10.0.0.2 80 weight 5 {
      weight 3
    }
  }`);
  const [server] = config.virtualServers;
  assert.equal(server!.scheduler, 'rr');
  assert.deepEqual(
    server!.realServers.map(({ ip, weight }) => [ip, weight]),
    [['10.0.0.2', 3]],
  );
});

const VIRTUAL_SERVERS: readonly (readonly [lines: string, found: string, diagnostic: string])[] = [
  ['real_server 10.0.0.2 81', '10.0.0.2:80', 'real_server 10.0.0.2 has port 81, but DR cannot'],
  ['real_server fd00::2 80\n real_server 10.0.0.2 80', '10.0.0.2:80', 'mix IPv4 and IPv6'],
  ['real_server 10.0.0.2 80\n real_server 10.0.0.2', '10.0.0.2:80', '10.0.0.2 80 is there twice'],
  ['real_server 10.0.0.2\n sorry_server fd00::2', '10.0.0.2:80', 'is no IPv4 address'],
  ['real_server 10.0.0.2\n quorum 4', '10.0.0.2:80', 'quorum 4 is out of range'],
  ['real_server 10.0.0.2 {\n TCP_CHECK {\n bindto x\n }\n }', '10.0.0.2:80', 'bindto x is no'],
];

test('loadConfig corrects what the kernel would not accept of virtual servers', async () => {
  for (const [lines, found, diagnostic] of VIRTUAL_SERVERS) {
    const text = `virtual_server 10.0.0.1 80 {\n protocol TCP\n lb_kind DR\n ${lines}\n}\n`;
    const { config, diagnostics } = await loadText(text);
    const [server] = config.virtualServers;
    assert.equal(server!.realServers.map(({ ip, port }) => `${ip}:${port}`).join(), found);
    assert.deepEqual([server!.quorum, server!.sorryServer], [1, null]);
    assert.ok(
      diagnostics.some(({ what }) => what.includes(diagnostic)),
      `${diagnostic} in ${JSON.stringify(diagnostics)}`,
    );
  }
  const twice = 'virtual_server 10.0.0.1 {\n protocol TCP\n real_server 10.0.0.2\n}\n';
  const { config, diagnostics } = await loadText(twice + twice);
  assert.equal(config.virtualServers.length, 1);
  assert.equal(config.virtualServers[0]!.persistenceSeconds, 360);
  assert.match(diagnostics.at(-1)!.what, /^virtual_server 10\.0\.0\.1 0 exists already, at /);
  const other = await loadText(`${withInstance('virtual_ipaddress {\n 10.0.0.2\n }')}${twice}`);
  assert.match(
    other.diagnostics.at(-1)!.what,
    /^no vrrp_instance has the address 10\.0\.0\.1 of this/,
  );
});

test('loadConfig skips a } too many', async () => {
  const { canStart, config, diagnostics } = await loadText(`${withInstance('priority 7')}}\n`);
  assert.ok(canStart);
  assert.equal(config.instances[0]!.priority, 7);
  assert.deepEqual(
    diagnostics.map(({ what }) => what),
    ['a } closes no block'],
  );
});

test('loadConfig refuses a file that does not exist', async () => {
  const files = {
    read: async () => ({ kind: 'missing' }) as const,
    list: async () => [],
  };
  const { loadConfig } = await import('../../../../vip/config/load-config.ts');
  const options = { hostName: 'ka1', files, environmentVariable: () => undefined };
  const loaded = await loadConfig('/etc/keepalived/keepalived.conf', options);
  assert.deepEqual(errorsOf(loaded), [
    '/etc/keepalived/keepalived.conf does not exist: there is no configuration; correct the path',
  ]);
});

test('loadConfig includes files in order, relative to the including one', async () => {
  const others = {
    'conf.d/b.conf': 'include more/*.conf\nglobal_defs {\n router_id b\n}',
    'conf.d/a.conf': 'global_defs {\n router_id a\n}',
    'conf.d/.a.conf.swp': 'global_defs {\n router_id hidden\n}',
    'conf.d/more/self.conf': 'include self.conf\ninclude missing.conf\ninclude ../more',
    'x.conf': withInstance('priority 9'),
  };
  const text = 'include conf.d/[^x]*.conf\ninclude {x,none}.conf\ninclude none/*.conf\n';
  const { config, diagnostics, files } = await loadText(text, { others });
  assert.equal(config.global.routerId, 'b');
  assert.equal(config.instances[0]!.priority, 9);
  assert.deepEqual(files, [
    'keepalived.conf',
    'conf.d/a.conf',
    'conf.d/b.conf',
    'conf.d/more/self.conf',
    'x.conf',
  ]);
  assert.deepEqual(
    diagnostics.filter(({ severity }) => severity === 'warning').map(({ what }) => what),
    [
      'router_id is given 2 times in global_defs',
      'conf.d/more/self.conf includes itself',
      'conf.d/more/missing.conf does not exist',
      'conf.d/more is a folder',
    ],
  );
});

test('loadConfig replaces parameters and repeats lines', async () => {
  const text = `$NET=10.0
    $HOSTS= \\
      \${NET}.0.1 \\
      \${NET}.0.2
    $LAST=$HOSTS
    ${withInstance(`virtual_ipaddress {
      $LAST
      ~SEQ(A, 1, 2) ~SEQ(B, 7, -1, 6) \${NET}.\${A}.$B
      ~SEQx(C, 9, 11) fe80::$C
      ~LST({D,E}, {3,4}, {5,6}) 192.168.\${D}.$E
    }
    router_id`)}
    global_defs {
      router_id "\${_ENV ROOM}-\${_INSTANCE}-\${MISSING}"
    }`;
  const { config } = await loadText(text);
  assert.deepEqual(
    config.instances[0]!.addresses.map(({ ip }) => ip),
    [
      ...['10.0.0.1', '10.0.0.2', '10.0.1.7', '10.0.1.6', '10.0.2.7', '10.0.2.6'],
      ...['fe80::9', 'fe80::a', 'fe80::b', '192.168.3.4', '192.168.5.6'],
    ],
  );
  assert.match(config.global.routerId, /^east-ka1-\$\{MISSING\}$/);
});

test('loadConfig stops at parameters that grow without end', async () => {
  for (const text of ['$A=$A $A\n$A', '~SEQ(A, 1, 1000000000) ~SEQ(B, 1, 9999) x']) {
    const [error, ...more] = errorsOf(await loadText(text));
    assert.match(error!, /without end/);
    assert.deepEqual(more, []);
  }
});

test('loadConfig starts each address in one instance only', async () => {
  const second = withInstance('virtual_ipaddress {\n 10.0.0.1/24\n }').replace('VI_1', 'VI_2');
  const text = `${withInstance('virtual_ipaddress {\n 10.0.0.1\n }')}${second}${second}`;
  const { config, diagnostics, canStart } = await loadText(text);
  assert.deepEqual(
    config.instances.map(({ name }) => name),
    ['VI_1'],
  );
  assert.match(diagnostics[0]!.what, /^10\.0\.0\.1 belongs to the instance VI_1, too/);
  assert.ok(canStart);
});

test('loadConfig leaves weights out in a sync group, as keepalived does', async () => {
  const text = `vrrp_script chk {\n script "/bin/true"\n}
    ${withInstance('track_script {\n chk weight 5\n }')}
    vrrp_sync_group G {\n group {\n VI_1\n VI_9\n }\n track_script {\n chk\n }\n}`;
  const { config, diagnostics } = await loadText(text);
  assert.deepEqual(
    config.instances[0]!.trackers.map(({ name }) => name),
    ['eth0'],
  );
  assert.deepEqual(config.syncGroups[0]!.members, ['VI_1']);
  assert.deepEqual(
    config.syncGroups[0]!.trackers.map(({ name }) => name),
    ['chk'],
  );
  assert.deepEqual(
    diagnostics.map(({ place, what }) => `${locationText(place!)} ${what}`),
    [
      'keepalived.conf:8 chk has a weight, but VI_1 is in vrrp_sync_group G',
      'keepalived.conf:15 vrrp_sync_group G contains VI_9, which is no instance that runs',
    ],
  );
});
