/** The smallest Ceph cluster with an S3 gateway: one monitor, and one OSD in memory. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { ChildHandle } from './child-handle.ts';
import { freePort } from './free-port.ts';
import { runProgram } from './program.ts';
import { ACCESS_KEY, SECRET_KEY } from './s3-settings.ts';

/** Where Debian's packages are unpacked; `/` if they are installed. */
const ROOT = process.env['OKAPI_CEPH_HOME'] ?? '/var/tmp/okapi-ceph';
const STEP_TIMEOUT_MS = 180_000;

export function hasCeph(): boolean {
  return existsSync(`${ROOT}/usr/bin/radosgw`);
}

/** Resolves with the daemons, before the gateway listens on `port`. */
export async function startCeph(port: number, cwd: string): Promise<ChildHandle[]> {
  const triplet = readdirSync(`${ROOT}/usr/lib`).find((name) => name.endsWith('-linux-gnu'));
  const libraries = `${ROOT}/usr/lib/${triplet}`;
  const env = {
    CEPH_CONF: `${cwd}/ceph.conf`,
    LD_LIBRARY_PATH: `${libraries}:${libraries}/ceph:${ROOT}/lib/${triplet}`,
    PYTHONPATH: `${ROOT}/usr/lib/python3/dist-packages`,
  };
  const daemons: ChildHandle[] = [];
  const start = (program: string, ...args: string[]): void => {
    const options = { cwd, env: { ...process.env, ...env } };
    daemons.push(new ChildHandle(spawn(`${ROOT}/usr/bin/${program}`, ['-d', ...args], options)));
  };
  const run = async (program: string, ...args: string[]): Promise<void> => {
    const command = `${ROOT}/usr/bin/${program}`;
    const result = await runProgram({ command, args, cwd, env, timeoutMs: STEP_TIMEOUT_MS });
    if (result.exitCode === 0) return;
    await Promise.all(daemons.map((daemon) => daemon.kill('SIGKILL')));
    assert.fail(`${program} has failed: ${result.stderr}${daemons.map(({ log }) => log).join('')}`);
  };

  const [fsid, monitor] = [randomUUID(), `[v2:127.0.0.1:${await freePort()}]`];
  const settings = {
    fsid,
    mon_host: monitor,
    public_addr: '127.0.0.1',
    ms_bind_msgr1: false,
    ms_mon_client_mode: 'crc',
    auth_cluster_required: 'none',
    auth_service_required: 'none',
    auth_client_required: 'none',
    run_dir: cwd,
    crash_dir: cwd,
    admin_socket: '""',
    log_to_file: false,
    mon_cluster_log_to_file: false,
    mon_data: `${cwd}/mon`,
    mon_data_avail_crit: 0,
    plugin_dir: `${libraries}/ceph`,
    erasure_code_dir: `${libraries}/ceph/erasure-code`,
    osd_class_dir: `${libraries}/rados-classes`,
    osd_data: `${cwd}/osd`,
    osd_objectstore: 'memstore',
    osd_pool_default_size: 1,
    osd_pool_default_pg_num: 1,
    rgw_data: cwd,
    rgw_frontends: `beast endpoint=127.0.0.1:${port}`,
  };
  const lines = Object.entries(settings).map(([key, value]) => `${key} = ${value}\n`);
  writeFileSync(env.CEPH_CONF, `[global]\n${lines.join('')}`);
  mkdirSync(settings.osd_data);

  await run('monmaptool', '--create', '--fsid', fsid, '--addv', 'a', monitor, 'monmap');
  await run('ceph-mon', '--id=a', '--mkfs', '--monmap=monmap');
  start('ceph-mon', '--id=a');
  await run('ceph', 'osd', 'create');
  await run('ceph-osd', '--id=0', '--mkfs');
  start('ceph-osd', '--id=0');
  const keys = [`--access-key=${ACCESS_KEY}`, `--secret-key=${SECRET_KEY}`];
  await run('radosgw-admin', 'user', 'create', '--uid=test', '--display-name=test', ...keys);
  start('radosgw');
  return daemons;
}
