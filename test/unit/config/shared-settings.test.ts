import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfig, withMyid } from '../../../config/config.ts';
import { compareSettings, sharedSettingsOf } from '../../../config/shared-settings.ts';

const BASE = [
  'dataDir=/d initLimit=5 syncLimit=2 secureClientPort=2281 sslQuorum=true witness=3',
  ...[1, 2, 3].map((sid) => `server.${sid}=zk${sid}:2888:3888`),
  ...['key', 'trust', 'quorum.key', 'quorum.trust'].map((it) => `ssl.${it}Store.location=a.pem`),
].join(' ');

function keysThatDiffer(lines: string, { others = '', myid = '2' } = {}): readonly string[] {
  const read = (own: string, id: string) => {
    const text = `${BASE} ${own}`.replaceAll(' ', '\n');
    const { config } = parseConfig(text, { file: 'zoo.cfg', systemProperties: new Map() });
    return sharedSettingsOf(withMyid(config, id));
  };
  return compareSettings(read(lines, myid), read(others, '1')).map(({ key }) => key);
}

test('a setting that decides what is open is reported as one difference', () => {
  const lines = `http.enabled=false http.history=false http.console=readOnly http.ipAcls=true
    http.allowedHosts=* http.tokenFile=/t history.retainHours=1 4lw.commands.whitelist=*
    admin.enableServer=false admin.serverAddress=127.0.0.1 metricsProvider.httpHost=0.0.0.0
    clientPort=2181 ssl.clientAuth=want ssl.crl=true ssl.allowSha1=true sslQuorum=false
    portUnification=true fips-mode=false ssl.quorum.clientAuth=none
    ssl.quorum.clientHostnameVerification=true
    ssl.quorum.clientHostnameVerification=false ssl.quorum.allowAnyMemberAddress=true`;
  for (const line of lines.split(/\s+/))
    assert.deepEqual(keysThatDiffer(line), [line.split('=')[0]]);
});

test('names, addresses and ports may differ, and all that a witness offers to clients', () => {
  const own = (n: number): string =>
    `clientPort=218${n} http.allowedHosts=zk${n} admin.serverAddress=10.0.0.${n} admin.serverPort=808${n}`;
  assert.deepEqual(keysThatDiffer(own(2), { others: own(1) }), []);
  assert.deepEqual(keysThatDiffer('http.enabled=false portUnification=true', { myid: '3' }), [
    'portUnification',
  ]);
});
