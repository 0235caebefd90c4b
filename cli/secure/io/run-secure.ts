import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { DirectoryLock } from '../../../storage/io/directory-lock.ts';
import { type Declaration, defineCommand } from '../../command/command.ts';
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

export const secure = defineCommand(secureText, (args, { out }) =>
  run(secureText, setUp, args, out),
);
export const secureAddMember = defineCommand(secureAddMemberText, (args, { out }) =>
  run(secureAddMemberText, addMember, args, out),
);
export const secureAddClient = defineCommand(secureAddClientText, (args, { out }) =>
  run(secureAddClientText, addClient, args, out),
);
export const secureRenew = defineCommand(secureRenewText, (args, { out }) =>
  run(secureRenewText, renew, args, out),
);
export const secureRevoke = defineCommand(secureRevokeText, (args, { out }) =>
  run(secureRevokeText, revoke, args, out),
);

/** @param plan computes what the command changes in the folder */
async function run<Args extends { readonly dir: string | null }>(
  { name }: Declaration,
  plan: (roster: Roster, args: Args, nowMs: number) => Change,
  args: Args,
  out: Output,
): Promise<Exit> {
  const shown = args.dir ?? DEFAULT_DIRECTORY;
  const directory = path.resolve(shown);
  if (!existsSync(path.join(directory, AUTHORITY_FILE))) {
    if (name !== secureText.name) {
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
    const outcome = {
      name,
      directory,
      shown,
      before,
      authority,
      change,
      files,
      shell: SYSTEM_SHELL,
    };
    for (const line of reportLines(outcome)) out.line(line);
    const blocked = blockedFiles(files);
    if (blocked.length === 0) return Exit.FINE;
    throw new CommandError(
      `cannot replace ${blocked.join(', ')}: changed by another program; remove that, and run the command again`,
    );
  } finally {
    await new Promise<void>((resolve) => lock.release(resolve));
  }
}
