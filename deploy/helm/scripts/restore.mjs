// A Job restores the backup, and sends the result to the init container of a member. The members
// cannot read a claim themselves: they have one pod template, and run on several nodes.
// Arguments: the role (send or receive), then those of `okapi restore`.
import { spawn, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { hostname } from 'node:os';
import { pipeline } from 'node:stream/promises';
import { setTimeout as pause } from 'node:timers/promises';
import * as tls from 'node:tls';

const [role, ...args] = process.argv.slice(1);
const [source, dataDir] = args;
const { HOSTNAME = hostname() } = process.env;
const { KEY_FILE, PORT, RECEIVERS, SERVERS, CLIENT_CONFIGURATION } = process.env;
const receivers = RECEIVERS.split(' ');
const members = [`--server=${SERVERS}`, `--client-configuration=${CLIENT_CONFIGURATION}`];
const SILENCE_MS = 60_000;

// The first process of a container has no default action for this signal.
process.on('SIGTERM', () => process.exit(143));
if (role === 'send') await sendUntilQuorum();
else if (receivers.some((host) => host.startsWith(`${HOSTNAME}.`))) await receiveUntilRestored();
else restore([...args, '--join']);
process.exit(0);

async function sendUntilQuorum() {
  restore([...args, ...members]);
  if (!fs.existsSync(`${dataDir}/version-2`)) return;
  const said = new Set();
  do {
    for (const host of receivers) {
      const line = await send(host).catch((error) => `waiting for ${host}: ${error.code}`);
      if (!said.has(line)) process.stdout.write(`${line}\n`);
      said.add(line);
    }
    await pause(2000);
  } while (!restore([source, `${dataDir}/empty`, '--join', ...members], { isQuiet: true }));
  process.stdout.write('the ensemble has a quorum\n');
}

async function send(host) {
  const pskCallback = () => ({ psk: sharedKey(), identity: 'restore' });
  // With no authority, only the shared key can complete the handshake.
  const socket = tls.connect({ host, port: PORT, pskCallback, ca: [], checkServerIdentity() {} });
  const silence = Object.assign(new Error(), { code: 'ETIMEDOUT' });
  socket.setTimeout(10_000).on('timeout', () => socket.destroy(silence));
  await once(socket, 'secureConnect');
  socket.setTimeout(SILENCE_MS).resume();
  const tar = spawn('tar', ['-czf', '-', '-C', dataDir, 'version-2'], { stdio: [0, 'pipe', 2] });
  await Promise.all([pipeline(tar.stdout, socket), once(socket, 'close')]);
  return `sent the data to ${host}`;
}

async function receiveUntilRestored() {
  const isDone = () => restore([...args, '--join', ...members]);
  if (isDone()) return;
  let transfer = null;
  const server = tls.createServer({ pskCallback: sharedKey }, (socket) => {
    if (transfer !== null) socket.destroy();
    transfer ??= receive(socket).catch((error) => {
      process.stderr.write(`cannot receive the data: ${error.message}; the Job will try again\n`);
      transfer = null;
    });
  });
  await once(server.listen(PORT), 'listening');
  process.stdout.write(
    `waiting for ${source}; see kubectl logs -l okapi/task=restore --tail=-1\n` +
      'If that Job has completed: to restore again, delete it and upgrade; to continue with the ' +
      'data of the other members, upgrade without the values of restore, and delete this pod\n',
  );
  do {
    await pause(2000);
    await transfer;
  } while (!isDone());
}

/** The data directory gets all files or none; gzip detects a transfer that was cut off. */
async function receive(socket) {
  const staging = `${dataDir}/incoming`;
  const folder = `${staging}/version-2`;
  fs.rmSync(staging, { recursive: true, force: true });
  fs.mkdirSync(staging, { recursive: true, mode: 0o750 });
  socket.setTimeout(SILENCE_MS, () => socket.destroy());
  const tar = spawn('tar', ['-xzf', '-', '-C', staging, 'version-2'], { stdio: ['pipe', 1, 2] });
  await Promise.allSettled([once(tar, 'exit'), pipeline(socket, tar.stdin)]);
  try {
    if (tar.exitCode !== 0) throw new Error('tar has failed');
    for (const name of [...fs.readdirSync(folder), '.']) sync(`${folder}/${name}`);
    fs.renameSync(folder, `${dataDir}/version-2`);
    sync(dataDir);
  } finally {
    fs.rmSync(staging, { recursive: true });
  }
  process.stdout.write('received the data\n');
}

/** Only pods that have the token of the members take part. */
function sharedKey() {
  return createHash('sha256').update(source).update(fs.readFileSync(KEY_FILE)).digest();
}

/** Returns false if there is no quorum to join. Exits after any other failure. */
function restore(options, { isQuiet = false } = {}) {
  const run = spawnSync('okapi', ['restore', ...options, '--once'], { stdio: [0, 'pipe', 2] });
  if (run.error) throw run.error;
  if (run.status === 3) return false;
  if (!isQuiet) fs.writeSync(1, run.stdout);
  return run.status === 0 || process.exit(1);
}

function sync(path) {
  const file = fs.openSync(path);
  fs.fsyncSync(file);
  fs.closeSync(file);
}
