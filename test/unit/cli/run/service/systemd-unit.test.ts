import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemdUnit, type UnitFacts } from '../../../../../cli/run/service/systemd-unit.ts';

const FACTS: UnitFacts = {
  command: ['/usr/bin/node', '/opt/okapi/main.js', 'server', '/etc/okapi/zoo.cfg'],
  user: 'zookeeper',
  dataDirectories: ['/var/lib/okapi', '/mnt/logs'],
  workingDirectory: null,
};

/** Returns the values of a key in the unit. */
function valuesOf(key: string, facts: Partial<UnitFacts>): readonly string[] {
  const lines = systemdUnit({ ...FACTS, ...facts }).split('\n');
  return lines
    .filter((line) => line.startsWith(`${key}=`))
    .map((line) => line.slice(key.length + 1));
}

test('systemdUnit lets the server write to its data directories only', () => {
  assert.deepEqual(valuesOf('ProtectSystem', {}), ['strict']);
  assert.deepEqual(valuesOf('ReadWritePaths', {}), ['/var/lib/okapi /mnt/logs']);
  assert.deepEqual(valuesOf('PrivateTmp', {}), ['yes']);
  // A private /tmp would hide the data.
  assert.deepEqual(valuesOf('PrivateTmp', { dataDirectories: ['/tmp/data'] }), []);
});

test('systemctl reload checks the file before it sends the signal', () => {
  assert.deepEqual(valuesOf('ExecReload', { command: ['/okapi', 'server', '/zoo.cfg'] }), [
    '/okapi server /zoo.cfg --check',
    "/bin/sh -c 'kill -HUP $MAINPID'",
  ]);
});

test('systemdUnit escapes paths as systemd reads them', () => {
  const command = ['/opt/my node', '/opt/100%.js', 'server', '/etc/a "b"\\$c.cfg'];
  assert.deepEqual(valuesOf('ExecStart', { command }), [
    '"/opt/my node" /opt/100%%.js server "/etc/a \\"b\\"\\\\$$c.cfg"',
  ]);
  assert.deepEqual(valuesOf('ExecStart', { command: ["/opt/it's/node", 'a'] }), [
    '/usr/bin/env "/opt/it\'s/node" a',
  ]);
  const dataDirectories = ['/mnt/my data', '/mnt/50%'];
  assert.deepEqual(valuesOf('ReadWritePaths', { dataDirectories }), ['"/mnt/my data" /mnt/50%%']);
  assert.deepEqual(valuesOf('WorkingDirectory', { workingDirectory: '/srv/a b%' }), ['/srv/a b%%']);
});
