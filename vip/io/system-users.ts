import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import type { ScriptUser } from '../config/model.ts';
import { DEFAULT_USER } from '../machine/script-problem.ts';

/** User and group of a new process; those of this process if they are absent. */
export type ProcessIdentity = { readonly uid?: number; readonly gid?: number };

/** Finds the users of programs, and remembers them. */
export class SystemUsers {
  readonly #identities = new Map<string, Promise<ProcessIdentity>>();

  /** Rejects if the user or the group does not exist. */
  identityOf(user: ScriptUser | null): Promise<ProcessIdentity> {
    const key = user === null ? '' : `${user.user}:${user.group ?? ''}`;
    const known = this.#identities.get(key);
    if (known !== undefined) return known;
    const found = findIdentity(user);
    this.#identities.set(key, found);
    // One that is created later is found then.
    found.catch(() => this.#identities.delete(key));
    return found;
  }
}

async function findIdentity(user: ScriptUser | null): Promise<ProcessIdentity> {
  // Only root can run programs as other users.
  const isRoot = process.getuid?.() === 0;
  if (user === null) {
    const found = isRoot ? await findEntry('passwd', DEFAULT_USER) : null;
    return found === null ? {} : { uid: Number(found[2]), gid: Number(found[3]) };
  }
  const found = await findEntry('passwd', user.user);
  if (found === null) throw new Error(`the user ${user.user} does not exist`);
  const [uid, own] = [Number(found[2]), Number(found[3])];
  if (user.group === null) return uid === process.getuid?.() ? {} : { uid, gid: own };
  const group = await findEntry('group', user.group);
  if (group === null) throw new Error(`the group ${user.group} does not exist`);
  return { uid, gid: Number(group[2]) };
}

/** Returns the fields of a user or a group; null if it does not exist. */
export async function findEntry(kind: 'passwd' | 'group', name: string): Promise<string[] | null> {
  const local = await readFile(`/etc/${kind}`, 'utf8').catch(() => '');
  const line = local.split('\n').find((it) => it.startsWith(`${name}:`));
  if (line !== undefined) return line.split(':');
  // It can be in a directory service.
  const text = await new Promise<string>((resolve) => {
    execFile('getent', [kind, name], (error, out) => resolve(error === null ? out : ''));
  });
  return text === '' ? null : text.trim().split(':');
}
