import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkMachine } from '../../../vip/machine/check-machine.ts';
import type { FileFacts, MachineFacts } from '../../../vip/machine/machine-facts.ts';
import { loadText } from '../../support/config-files.ts';

const FOLDER: FileFacts = { isFolder: true, mode: 0o40755, uid: 0, gid: 0, start: '' };
const SCRIPT: FileFacts = { isFolder: false, mode: 0o755, uid: 0, gid: 0, start: '#!/bin/sh\n' };

/** Returns a machine with `/x/y.sh`; `changed` are other facts about its paths. */
function machineWith(
  changed: Readonly<Record<string, Partial<FileFacts> | null>> = {},
  users: readonly string[] = ['root', 'joe'],
) {
  const files = new Map<string, FileFacts | null>([
    ['/', FOLDER],
    ['/x', FOLDER],
    ['/x/y.sh', SCRIPT],
    ['/bin/sh', { ...SCRIPT, start: '\x7fELF' }],
    ['/bin/killall', { ...SCRIPT, start: '\x7fELF' }],
  ]);
  for (const [path, facts] of Object.entries(changed)) {
    files.set(path, facts === null ? null : { ...files.get(path)!, ...facts });
  }
  const facts: MachineFacts = {
    addresses: async () => [],
    interfaces: async () => ['lo', 'eth0'],
    sysctl: async (name) => (/^net.ipv4.ip_(?:nonlocal_bind|forward)$/.test(name) ? '0' : null),
    file: async (path) => files.get(path) ?? null,
    realPath: async (path) => (files.get(path) ? path : null),
    hasUser: async (name) => users.includes(name),
  };
  return facts;
}

async function check(lines: string, facts: MachineFacts): Promise<readonly string[]> {
  const { config } = await loadText(`global_defs {\n enable_script_security\n script_user root\n}
    vrrp_instance VI_1 {
      interface eth0
      virtual_router_id 1
      virtual_ipaddress {\n 10.0.0.1\n }
      ${lines}
    }`);
  const diagnostics = await checkMachine(config, { facts, searchPath: '/sbin:/bin' });
  return diagnostics.map(({ what, remedy }) => `${what}: ${remedy}`);
}

const SCRIPTS: readonly (readonly [
  line: string,
  changed: Parameters<typeof machineWith>[0],
  diagnostic: string | null,
])[] = [
  ['notify "/x/y.sh"', {}, null],
  ['notify "killall -0 x"', {}, null],
  ['notify "/x/z.sh"', {}, '/x/z.sh does not exist on this machine: correct the path'],
  ['notify "pkill x"', {}, 'pkill does not exist on this machine: install pkill'],
  ['notify "/x"', {}, '/x is a folder: name a program in it'],
  [
    'notify "/x/y.sh"',
    { '/x/y.sh': { mode: 0o644 } },
    '/x/y.sh is not executable: run chmod +x /x/y.sh',
  ],
  [
    'notify "/x/y.sh"',
    { '/x/y.sh': { start: 'echo a' } },
    '/x/y.sh does not name its interpreter: write #!/bin/sh in its first line',
  ],
  [
    'notify "/x/y.sh"',
    { '/x/y.sh': { start: '#!/bin/zsh\n' } },
    'the interpreter /bin/zsh of /x/y.sh does not exist: install it, or correct the first line',
  ],
  ['notify "/x/y.sh"', { '/x/y.sh': { start: '#!bin/sh\n' } }, null],
  ['notify "x/y.sh"', {}, null],
  ['notify "killall -0 x"', { '/sbin/killall': { ...SCRIPT, mode: 0o644 } }, null],
  [
    'notify "/x/y.sh"',
    { '/x/y.sh': { start: '#!/bin/sh\r\n' } },
    "/x/y.sh has the line ends of Windows: run sed -i 's/\\r$//' /x/y.sh",
  ],
  [
    'notify "/x/y.sh"',
    { '/x': { mode: 0o40777 } },
    '/x can be changed by others than root, and enable_script_security is on: run chmod go-w /x',
  ],
  ['notify "/x/y.sh"', { '/x': { mode: 0o41777 } }, null],
  ['notify "/x/y.sh" joe', { '/x': { mode: 0o40777 } }, null],
  [
    'notify "/x/y.sh"',
    { '/x/y.sh': { uid: 7 } },
    '/x/y.sh can be changed by others than root, and enable_script_security is on: run chown root /x/y.sh',
  ],
  [
    'notify "/x/y.sh" ann',
    {},
    'the user ann of /x/y.sh does not exist: create it with useradd --system ann, or name another one',
  ],
];

for (const [line, changed, diagnostic] of SCRIPTS) {
  test(`checkMachine: ${line} with ${JSON.stringify(changed)}: ${diagnostic}`, async () => {
    assert.deepEqual(
      await check(line, machineWith(changed)),
      diagnostic === null ? [] : [diagnostic],
    );
  });
}

test('checkMachine names a missing interface, and the settings that proxies and NAT need', async () => {
  assert.deepEqual(await check('track_interface {\n eth9\n }', machineWith()), [
    'this machine has no interface eth9: choose one of eth0',
  ]);
  const { config } = await loadText(`vrrp_track_process haproxy {\n process haproxy\n}
    vrrp_instance VI_1 {
      interface eth0
      virtual_ipaddress {\n 10.0.0.1\n fe80::1\n }
      track_process {\n haproxy\n }
    }
    virtual_server 10.0.0.1 80 {\n protocol TCP\n real_server 10.0.0.2\n }`);
  const diagnostics = await checkMachine(config, { facts: machineWith(), searchPath: '' });
  assert.deepEqual(
    diagnostics.map(({ what }) => what),
    [
      'net.ipv4.ip_nonlocal_bind is 0',
      'net.ipv4.ip_forward is 0',
      '[10.0.0.1]:tcp:80: lb_algo wlc works as wrr',
    ],
  );
});

test('checkMachine says when keepalived drops all scripts for want of a user', async () => {
  const { config } = await loadText(`global_defs {\n enable_script_security\n}
    vrrp_instance VI_1 {
      interface eth0
      virtual_ipaddress {\n 10.0.0.1\n }
      notify "/x/y.sh"
    }`);
  const whatOf = async (users: readonly string[]): Promise<readonly string[]> => {
    const diagnostics = await checkMachine(config, {
      facts: machineWith({}, users),
      searchPath: '',
    });
    return diagnostics.map(({ what }) => what);
  };
  assert.deepEqual(await whatOf(['root', 'keepalived_script']), []);
  assert.deepEqual(await whatOf(['root']), [
    'no script_user is named, and there is no user keepalived_script',
  ]);
});

test('checkMachine names the line that stops keepalived, in a command and its scripts', async () => {
  const facts = machineWith({
    '/x/y.sh': {
      start: '#!/bin/sh\n. /x/z.sh\ngrep x /x/log\nkill -HUP $(cat /run/keepalived.pid)',
    },
    '/x/z.sh': { ...SCRIPT, start: '# /x/y.sh\r\npkill keepalived\r\n/x/y.sh' },
    '/x/log': { ...SCRIPT, start: 'killall keepalived' },
  });
  const found = await check('notify "/x/y.sh || killall keepalived"', facts);
  assert.deepEqual(
    found.map((text) => text.replace(/: write exit 1 .*/, '')),
    [
      'the command in line 11 stops keepalived by its process name: /x/y.sh || killall keepalived',
      '/x/y.sh:4 starts or signals keepalived by its pid file: kill -HUP $(cat /run/keepalived.pid): null',
      '/x/z.sh:2 stops keepalived by its process name: pkill keepalived',
    ],
  );
});

test('checkMachine asks for no change of systemctl stop keepalived after an installation', async () => {
  const script = { '/x/y.sh': { start: '#!/bin/sh\nsystemctl stop keepalived' } };
  const dropIn = { '/etc/systemd/system/keepalived.service.d/zz-okapi-vip.conf': SCRIPT };
  assert.match(`${await check('notify /x/y.sh', machineWith(script))}`, /y.sh:2 stops .*exit 1/);
  assert.match(
    `${await check('notify /x/y.sh', machineWith({ ...script, ...dropIn }))}`,
    /: null$/,
  );
});
