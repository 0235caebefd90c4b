/** The announcements of keepalived and of `okapi vip`, as a client receives them. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { AddressNetwork } from './address-network.ts';
import { instanceText, LoggedProgram } from './logged-program.ts';
import { VIP, VIP6, VipPrograms } from './vip-programs.ts';

/** Prints the frames for all nodes. Node.js has no packet sockets. */
const CAPTURE = `
import socket
s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
s.bind(('lan0', 0))
print('ready', flush=True)
while True:
    frame = s.recv(2000).hex()
    if frame.startswith(('ffffffffffff', '333300000001')): print(frame, flush=True)
`;

/** Patterns of the frames that announce each address: ARP for itself, and ICMPv6 type 136. */
const FRAMES: Readonly<Record<string, RegExp>> = {
  [VIP]: /^.{24}0806.{28}c0000264.{12}c0000264/,
  [VIP6]: /^.{24}86dd.{80}88.{14}20010db80{21}100/,
  'fe80::1': /^.{24}86dd.{80}88.{14}fe800{27}1/,
};

/** Length of an ARP frame in hexadecimal digits. `arping` pads it with zeros, as cards do. */
const ARP_DIGITS = 2 * 42;

describe('announcements equal keepalived’s byte by byte', { concurrency: true }, () => {
  for (const [role, forwarding] of Object.entries({ host: 0, router: 1 })) {
    test(`on a ${role}`, async (t) => {
      const missing = ['keepalived', 'python3'].find((it) => spawnSync(it, ['--version']).error);
      if (missing !== undefined) {
        t.skip(`${missing} is not installed`);
        return;
      }
      const network = AddressNetwork.make(t, ['a'], role);
      if (network === null) return;
      network.run('a', 'sysctl', '-qw', `net.ipv6.conf.all.forwarding=${forwarding}`);
      const programs = new VipPrograms(t, network);
      const file = programs.pathOf('a.conf');
      writeFileSync(
        file,
        `@okapi ensemble ${programs.server}\n` +
          instanceText('VI_4', [`${VIP}/24`], 'state MASTER') +
          instanceText('VI_6', ['fe80::1/64', VIP6], 'state MASTER'),
      );
      const announcedBy = async (command: readonly string[]) => {
        const quiet = { after: t.after.bind(t), skip: () => {}, diagnostic: () => {} };
        const capture = new LoggedProgram(
          quiet,
          network.commandOn('client', 'python3', '-c', CAPTURE),
        );
        await capture.until(/ready/);
        const holder = new LoggedProgram(t, network.commandOn('a', ...command));
        const frames = new Map<string, string>();
        while (frames.size < Object.keys(FRAMES).length) {
          const frame = await capture.until(/./);
          const [ip] = Object.entries(FRAMES).find(([, pattern]) => pattern.test(frame)) ?? [];
          if (ip !== undefined && !frames.has(ip)) frames.set(ip, frame);
        }
        const flags = network.run('a', 'ip', '-o', 'address', 'show', 'to', VIP6);
        assert.match(flags, / nodad deprecated /);
        await Promise.all([holder.stop(), capture.stop()]);
        const arp = frames.get(VIP)!;
        assert.match(arp.slice(ARP_DIGITS), /^0*$/);
        return { ...Object.fromEntries(frames), [VIP]: arp.slice(0, ARP_DIGITS) };
      };
      const [expected] = await Promise.all([
        announcedBy(programs.keepalivedCommand('a')),
        programs.startServer(),
      ]);
      assert.deepEqual(await announcedBy(programs.vipCommand('a', file)), expected);
    });
  }
});
