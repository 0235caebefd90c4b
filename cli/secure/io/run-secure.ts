import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { defineCommand } from '../../command/command.ts';
import { CommandError, Exit, InvocationError } from '../../command/exit.ts';
import { SYSTEM_SHELL } from '../../output/io/system-shell.ts';
import type { Output } from '../../output/output.ts';
import { AUTHORITY_FILE } from '../authority.ts';
import {
  addClient,
  addMember,
  type Change,
  EMPTY_ROSTER,
  type Roster,
  renew,
  revoke,
  setUp,
} from '../changes.ts';
import { blockedFiles, reportLines } from '../secure-report.ts';
import {
  DEFAULT_DIRECTORY,
  secureAddClientText,
  secureAddMemberText,
  secureRenewText,
  secureRevokeText,
  secureText,
} from '../secure-text.ts';
import { readAuthority, updateFolder } from './secure-folder.ts';

export const secure = defineCommand(secureText, running(setUp, { isSetUp: true }));
export const secureAddMember = defineCommand(secureAddMemberText, running(addMember));
export const secureAddClient = defineCommand(secureAddClientText, running(addClient));
export const secureRenew = defineCommand(secureRenewText, running(renew));
export const secureRevoke = defineCommand(secureRevokeText, running(revoke));

type Directory = { readonly dir: string | null };
/** Computes what a command changes in the folder. */
type Plan<Args> = (roster: Roster, args: Args, nowMs: number) => Change;

function running<Args extends Directory>(plan: Plan<Args>, { isSetUp = false } = {}) {
  return (args: Args, { out }: { readonly out: Output }) => run(plan, isSetUp, args, out);
}

async function run<Args extends Directory>(
  plan: Plan<Args>,
  isSetUp: boolean,
  args: Args,
  out: Output,
) {
  const shown = args.dir ?? DEFAULT_DIRECTORY;
  const directory = path.resolve(shown);
  if (!existsSync(path.join(directory, AUTHORITY_FILE))) {
    if (!isSetUp) {
      const remedy = existsSync(AUTHORITY_FILE)
        ? 'add --dir . for this directory'
        : 'name the directory that okapi secure created with --dir';
      throw new InvocationError(`there is no ${path.join(shown, AUTHORITY_FILE)}; ${remedy}`);
    }
    // A command line with a mistake leaves nothing behind.
    plan(EMPTY_ROSTER, args, Date.now());
    await mkdir(directory, { recursive: true, mode: 0o700 });
  }
  const lock = await DirectoryLock.acquire(directory).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EBUSY') throw error;
    throw new CommandError(`another process is using ${shown}; run the command again afterwards`);
  });
  try {
    const before = await readAuthority(directory);
    const nowMs = Date.now();
    const change = plan(before ?? EMPTY_ROSTER, args, nowMs);
    const { authority, files } = await updateFolder(directory, { before, change, nowMs });
    const outcome = { isSetUp, directory, shown, before, authority, change, files };
    for (const line of reportLines({ ...outcome, shell: SYSTEM_SHELL })) out.line(line);
    const blocked = blockedFiles(files);
    if (blocked.length === 0) return Exit.FINE;
    throw new CommandError(
      `cannot replace ${blocked.join(', ')}: changed by another program; remove that, and run the command again`,
    );
  } finally {
    await new Promise<void>((resolve) => lock.release(resolve));
  }
}
