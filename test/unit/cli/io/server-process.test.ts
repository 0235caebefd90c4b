import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { after, test } from 'node:test';
import { findServerProcess } from '../../../../cli/io/server-process.ts';
import { needsLinux } from '../../../support/platform.ts';
import { makeTempDir } from '../../../support/temp-dir.ts';

const skip = needsLinux('/proc');
const temp = await makeTempDir('proc');
after(() => temp.remove());
const proc = temp.path;
mkdirSync(`${proc}/net`);

/** Adds a listening socket, whose inode is `pid`, and its process unless `command` is null. */
function listen(pid: number, hex: string, port: number, command: string | null): void {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  const line = `  0: ${bytes.toString('hex')}:${port.toString(16)} 0:0 0A 0:0 0:0 0  1000  0 ${pid} 1\n`;
  writeFileSync(`${proc}/net/${bytes.length === 4 ? 'tcp' : 'tcp6'}`, line, { flag: 'a' });
  if (command === null) return;
  mkdirSync(`${proc}/${pid}/fd`, { recursive: true });
  writeFileSync(`${proc}/${pid}/cmdline`, `${command.replaceAll(' ', '\0')}\0`);
  symlinkSync(`socket:[${pid}]`, `${proc}/${pid}/fd/20`);
}

const APACHE = 'java -cp x org.apache.zookeeper.server.quorum.QuorumPeerMain zoo.cfg';
if (skip === false) {
  listen(10, '7f000001', 2181, 'node /opt/dist/cli/main.js server zoo.cfg');
  listen(11, '00000000000000000000ffff7f000002', 2181, APACHE);
  listen(12, '0'.repeat(32), 2181, 'node /usr/bin/okapi start-foreground');
  listen(13, '00000000', 2182, 'ssh -L 2182:zk:2181 server');
  listen(14, '00000000', 2183, null);
}

for (const [what, host, port, named, pid, why] of [
  ['finds Okapi', '127.0.0.1', 2181, null, 10, null],
  ['finds Apache ZooKeeper at a mapped address', '127.0.0.2', 2181, null, 11, null],
  ['finds a server that listens at all addresses', '127.0.0.3', 2181, null, 12, null],
  ['accepts any named process that listens', '127.0.0.1', 2182, 13, 13, null],
  ['does not take a tunnel for the server', '127.0.0.1', 2182, null, null, /no single server/],
  ['has a reason if the process is hidden', '127.0.0.1', 2183, null, null, /no single server/],
  ['has a reason if no socket listens', '127.0.0.1', 2184, null, null, /no listener/],
  ['has a reason if the server is remote', '203.0.113.77', 2181, null, null, /not on this machine/],
  ['has a reason if the named process is another', '127.0.0.1', 2181, 11, 11, /process 11 is not/],
] as const) {
  test(`findServerProcess ${what}`, { skip }, () => {
    const found = findServerProcess({ host, port }, named, proc);
    assert.equal(found.pid, pid);
    if (why === null) assert.equal(found.whyNoThreads, null);
    else assert.match(found.whyNoThreads ?? '', why);
  });
}
