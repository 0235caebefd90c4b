import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SYSTEM_TIME } from '../../../../cli/output/io/system-time.ts';
import { parseConfig } from '../../../../config/config.ts';
import { SimClock } from '../../../sim/clock.ts';
import { memoryFiles } from '../../../support/config-files.ts';
import { KeptOutput, parseOkapi, runVipTool } from '../../../support/tool-run.ts';

const CLIENT_CFG = `zookeeper.client.secure=true
zookeeper.ssl.keyStore.location=/etc/okapi/own.p12
zookeeper.ssl.keyStore.password=a\\\\b
zookeeper.ssl.trustStore.location=/etc/okapi/ca.pem
`;

const PARSING = { file: 'zoo.cfg', systemProperties: new Map<string, string>() };

/** Returns the printed commands for the machine ka1, and the files that they write. */
async function commandsFor(
  options: readonly string[],
  { clientCfg = CLIENT_CFG, variable = '' } = {},
): Promise<{ readonly text: string; readonly files: ReadonlyMap<string, string> }> {
  const words = ['vip', 'witness', 'ka1', 'ka2', 'w1', '--for', 'ka1', ...options];
  const command = await parseOkapi(words);
  const out = new KeptOutput();
  await runVipTool(command, {
    files: memoryFiles({ '/etc/okapi/client.cfg': clientCfg }),
    machine: {
      addresses: async () => [],
      interfaces: async () => [],
      sysctl: async () => null,
      file: async () => null,
      realPath: async () => null,
      hasUser: async () => true,
    },
    tryFence: async () => null,
    hostName: 'admin',
    program: ['/usr/bin/node', '/opt/okapi/main.js'],
    out,
    environmentVariable: (name) => (name === 'OKAPI_CLIENT_CONFIGURATION' ? variable : undefined),
    askPassword: async () => null,
    time: SYSTEM_TIME,
    clock: new SimClock(),
    connect: () => assert.fail('connects'),
  });
  const text = out.lines.join('\n');
  const files = [...text.matchAll(/^cat > \S+\/(\S+) <<'END'\n([\s\S]*?)^END$/gm)];
  return { text, files: new Map(files.map(([, name = '', content = '']) => [name, content])) };
}

test('vip witness sets up an ensemble with plain text', async () => {
  const { text, files } = await commandsFor([]);
  const { config } = parseConfig(files.get('zoo.cfg')!, PARSING);
  assert.deepEqual(
    [config.clientPort, config.secureClient, config.ensemble?.tls],
    [2181, null, null],
  );
  assert.match(text, /@okapi ensemble ka1:2181,ka2:2181,w1:2181/);
  assert.match(files.get('okapi-vip.service')!, /main.js vip \$KEEPALIVED/);
});

test('vip witness requires a login on all ports, unless --open is given', async () => {
  for (const isOpen of [false, true]) {
    const { files } = await commandsFor(isOpen ? ['--open'] : []);
    const { config } = parseConfig(files.get('zoo.cfg')!, PARSING);
    assert.equal(config.enforceAuth.enabled, !isOpen);
    assert.equal(config.ensemble?.sasl?.isRequired === true, !isOpen);
  }
});

test('vip witness names the ports that a firewall must open', async () => {
  const { text } = await commandsFor([]);
  assert.match(
    text,
    /TCP 2888 and 3888 from ka2 and w1\n.*TCP 2181 from ka2\n.*UDP 8112 from ka2,/,
  );
});

test('vip witness uses the stores of a client configuration for all connections', async () => {
  const { text, files } = await commandsFor(['--client-configuration', '/etc/okapi/client.cfg']);
  const { config, warnings } = parseConfig(files.get('zoo.cfg')!, PARSING);
  assert.deepEqual(warnings, []);
  assert.equal(config.clientPort, -1);
  assert.equal(config.secureClient?.port, 2281);
  assert.equal(config.ensemble?.tls?.dialsTls, true);
  for (const tls of [config.clientTls, config.ensemble.tls]) {
    assert.equal(tls?.settings.keyStore?.path, '/etc/okapi/own.p12');
    assert.equal(tls.settings.keyStore.password, 'a\\b');
    assert.equal(tls.settings.trustStore?.path, '/etc/okapi/ca.pem');
  }
  assert.match(text, /@okapi ensemble ka1:2281,ka2:2281,w1:2281/);
  assert.match(files.get('okapi-vip.service')!, /vip --client-configuration \S+client.cfg \$/);
  assert.match(text, /^for file in '\/etc\/okapi\/own.p12' '\/etc\/okapi\/ca.pem'; do$/m);
});

test('vip witness sets up plain text where this machine itself connects with TLS', async () => {
  const plain = await commandsFor([]);
  assert.deepEqual(await commandsFor([], { variable: '/etc/okapi/client.cfg' }), plain);
});

test('vip witness rejects a client configuration that servers cannot use', async () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    [CLIENT_CFG.replace(/.*trustStore.*\n/, ''), /must name a key store and a trust store/],
    [CLIENT_CFG.replace('/etc/okapi/ca.pem', 'ca.pem'), /^ca.pem: write the whole path/],
    [CLIENT_CFG.replace('=true', '=yes'), /yes is not accepted/],
  ];
  for (const [clientCfg, message] of cases) {
    const options = ['--client-configuration', '/etc/okapi/client.cfg'];
    await assert.rejects(commandsFor(options, { clientCfg }), { message });
  }
  await assert.rejects(commandsFor(['--client-configuration', '/none']), /cannot read \/none/);
});
