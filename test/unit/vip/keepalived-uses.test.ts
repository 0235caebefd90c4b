import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findKeepalivedUses } from '../../../vip/machine/check-keepalived-uses.ts';

const LINES: readonly (readonly [script: string, use: string | null])[] = [
  ['systemctl stop keepalived', 'stop unit'],
  ['sudo /usr/bin/systemctl --no-block stop nginx "keepalived.service" # down', 'stop unit'],
  ['pidof nginx || /sbin/service keepalived stop', 'stop unit'],
  ['systemctl status nginx || systemctl stop keepalived', 'stop unit'],
  ['systemctl disable --now keepalived', 'stop unit'],
  ['systemctl stop \\\n  keepalived', 'stop unit'],
  ['UNIT="keepalived"\nsystemctl stop $UNIT', 'stop unit'],
  ['subprocess.run(["systemctl", "stop", "keepalived"])', 'stop unit'],
  ['/etc/rc.d/init.d/keepalived stop\r', 'stop init script'],
  ['echo "down #1"; killall -9 keepalived', 'stop process name'],
  ["pkill -f '^/usr/sbin/keepalived$'", 'stop process name'],
  ['kill -9 `pidof keepalived`', 'stop process name'],
  ["ps -ef | grep [k]eepalived | awk '{print $2}' | xargs kill", 'stop process name'],
  [
    'start-stop-daemon --stop --pidfile /run/keepalived.pid --exec /usr/sbin/keepalived',
    'stop process name',
  ],
  ['kill $(cat /var/run/keepalived.pid)', 'stop pid file'],
  ['systemctl restart keepalived', 'control unit'],
  ['pkill -HUP keepalived', 'control process name'],
  ['killall -0 keepalived', 'query process name'],
  ['n=$(ps -C keepalived --no-header | wc -l)', 'query process name'],
  ['systemctl is-active keepalived', 'query unit'],
  ['# systemctl stop keepalived', null],
  ['echo "run systemctl stop keepalived"', null],
  ['systemctl stop nginx >> /var/log/keepalived.log', null],
  ['systemctl stop nginx; logger -t keepalived down', null],
  ['pkill -f /etc/keepalived/helper.sh', null],
  ['systemctl restart keepalived-exporter', null],
];

for (const [script, use] of LINES) {
  test(`findKeepalivedUses: ${JSON.stringify(script)}: ${use}`, () => {
    const found = findKeepalivedUses(script).map(({ action, by }) => `${action} ${by}`);
    assert.deepEqual(found, use === null ? [] : [use]);
  });
}

test('findKeepalivedUses counts lines correctly, whatever precedes them', () => {
  const parts = [...LINES.map(([script]) => script), ...'\n\\"\'#$|;`\0'];
  let seed = 1;
  const pick = (): string => {
    seed = (seed * 48_271) % 0x7fff_ffff;
    return parts[seed % parts.length]!;
  };
  for (let round = 0; round < 200; round++) {
    const script = `${Array.from({ length: 8 }, pick).join('')}\n\n\nkillall keepalived`;
    assert.equal(findKeepalivedUses(script).at(-1)?.line, script.split('\n').length, script);
  }
});
