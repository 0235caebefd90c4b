/**
 * The node, which `startCluster` starts in new namespaces. It ends when its input closes or a
 * component ends. The kernel then kills all processes of the namespace, and removes its mounts.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { NODE_NAME } from './addresses.ts';
import { apiWith } from './api.ts';
import { apiClients, type Component, servers } from './components.ts';
import { isolate } from './isolation.ts';
import { createStorageClass, reconcileVolumes } from './volumes.ts';

const POLL_MS = 500;
const START_LIMIT_MS = 120_000;

const folder = process.cwd();
const api = apiWith(readFileSync('token', 'utf8'));

function start({ program, flags, files = {} }: Component): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(path.dirname(name), { recursive: true });
    writeFileSync(name, typeof content === 'string' ? content : JSON.stringify(content));
  }
  const logFile = `log/${program}.log`;
  const log = openSync(logFile, 'a');
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
  spawn(program, args, { stdio: ['ignore', log, log] }).on('exit', () => {
    process.stderr.write(`${program} has ended:\n${readFileSync(logFile, 'utf8').slice(-3000)}`);
    process.exit(1);
  });
}

async function untilAnswer(resource: string, pattern: RegExp): Promise<void> {
  for (;;) {
    const answer = await api('GET', resource).catch(String);
    if (pattern.test(answer)) return;
    if (performance.now() > START_LIMIT_MS) throw new Error(`${resource} is not ready: ${answer}`);
    await setTimeout(POLL_MS);
  }
}

process.stdin.on('close', () => process.exit(0)).resume();
process.umask(0o022);
await isolate(folder);
servers(folder).forEach(start);
await untilAnswer('/readyz', /^ok$/);
apiClients(folder).forEach(start);
await createStorageClass(api);
await untilAnswer(`/api/v1/nodes/${NODE_NAME}`, /"KubeletReady"/);
await untilAnswer('/api/v1/namespaces/default/serviceaccounts/default', /"uid"/);
process.stdout.write('ready\n');
for (;;) {
  // The next round repeats what has failed.
  await reconcileVolumes(api, `${folder}/volumes`).catch((it) => process.stderr.write(`${it}\n`));
  await setTimeout(POLL_MS);
}
