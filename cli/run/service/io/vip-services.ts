import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import path from 'node:path';
import { json, text } from 'node:stream/consumers';
import { setTimeout } from 'node:timers/promises';
import type { StartReport } from '../../../../vip/start-report.ts';
import { CommandError } from '../../../command/exit.ts';
import type { VipMachine } from '../vip-service.ts';
import { startSocketPath } from '../vip-unit.ts';
import { SYSTEM_SERVICES } from './system-service.ts';

const PROPERTIES = 'ActiveState,LoadState,UnitFileState,MainPID,ConflictedBy,NeedDaemonReload';
/** The agent may have to read the ensemble for its reply. */
const REPLY_TIMEOUT_MS = 15_000;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const;

/** systemd of this machine. Its programs outlast Ctrl-C and the terminal, as a rollback must. */
export const VIP_SERVICES: VipMachine = {
  ...SYSTEM_SERVICES,
  write: async (file, content) => {
    await mkdir(path.dirname(file), { recursive: true, mode: 0o755 });
    // A full disk or a power failure must not truncate the present unit.
    const draft = `${file}.new`;
    try {
      await writeFile(draft, content, { mode: 0o644, flush: true });
      await rename(draft, file);
    } finally {
      await rm(draft, { force: true });
    }
  },
  remove: async (file) => {
    if ((await SYSTEM_SERVICES.read(file)) !== null) await rm(file);
    // Fails if the directory has other drop-ins.
    if (path.dirname(file).endsWith('.d')) await rmdir(path.dirname(file)).catch(() => undefined);
  },
  systemctl: async (...args) => (await runDetached(args)).exitCode,
  show: async (unit) => {
    const args = ['show', `--property=${PROPERTIES}`, `${unit}.service`];
    const { exitCode, output } = await runDetached(args);
    if (exitCode !== 0) {
      throw new CommandError(`systemctl show ${unit} failed with exit code ${exitCode}, see above`);
    }
    return new Map([...output.matchAll(/^(\w+)=(.*)$/gm)].map((it) => [it[1]!, it[2]!]));
  },
  askAgent: (name) => {
    const socket = connect(startSocketPath(name));
    socket.setTimeout(REPLY_TIMEOUT_MS, () => socket.destroy());
    return (json(socket) as Promise<StartReport>).catch(() => null);
  },
  cleanKernel: async () =>
    (await import('../../../../vip/io/remove-left-rules.ts')).removeLeftRules(),
  nowMs: () => performance.now(),
  pause: (ms) => setTimeout(ms),
};

/** Runs `work` with a signal that aborts on Ctrl-C and the like, which then end no process. */
export async function catchingSignals<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const abort = (name: NodeJS.Signals): void => controller.abort(name);
  for (const name of SIGNALS) process.on(name, abort);
  try {
    return await work(controller.signal);
  } finally {
    for (const name of SIGNALS) process.off(name, abort);
  }
}

/** Runs `systemctl` in a session of its own. Its errors are printed if it fails. */
async function runDetached(args: readonly string[]): Promise<{ exitCode: number; output: string }> {
  const child = spawn('systemctl', args, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const [output, errors, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'close'),
  ]);
  if (code !== 0 && args[0] !== 'reset-failed') process.stderr.write(errors);
  return { exitCode: code ?? 1, output };
}
