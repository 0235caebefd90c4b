import { mkdirSync, symlinkSync } from 'node:fs';
import { inRepository, REPOSITORY } from '../../support/repository.ts';
import { makeFolder } from '../../support/temp-dir.ts';
import { runIsolated, type TestBed } from '../../support/test-bed.ts';

/** macOS has /dev/fd, which on Linux leads into /proc. So that is moved, and /dev is replaced. */
const SCRIPT = `ip address del 127.0.0.1/8 dev lo
  ip address add 127.0.0.1/32 dev lo
  own=$1; shift
  mount -t tmpfs tmpfs "$own"
  mkdir "$own/.proc"
  mount --bind /proc "$own/.proc"
  cp -a /dev/null /dev/zero /dev/random /dev/urandom /dev/tty "$own"
  ln -s .proc/self/fd "$own/fd"
  ln -s fd/0 "$own/stdin"; ln -s fd/1 "$own/stdout"; ln -s fd/2 "$own/stderr"
  mount --rbind "$own" /dev
  mount -t tmpfs tmpfs /proc
  "$@" || exit`;

/**
 * Returns Linux with traits of macOS: the name of the platform, no /proc, only 127.0.0.1, and a
 * long path for temporary files that leads through a symbolic link. It has neither BSD's sockets
 * and programs, nor bash 3.2, nor APFS.
 */
export function macosStandIn(): TestBed {
  const folder = makeFolder('mac');
  for (const name of ['dev', 'private/T']) mkdirSync(`${folder}/${name}`, { recursive: true });
  symlinkSync('private', `${folder}/var`);
  const env = {
    TMPDIR: `${folder}/var/T/`,
    NODE_OPTIONS: `--require "${inRepository('test/deploy/macos/preload.cjs')}"`,
  };
  return (args) =>
    runIsolated(SCRIPT, {
      args: [`${folder}/dev`, process.execPath, ...args],
      env,
      cwd: REPOSITORY,
    });
}
