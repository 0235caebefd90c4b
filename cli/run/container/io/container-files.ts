import { lchown, lstat, mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { PARENT_MODE } from '../../../../storage/io/file-access.ts';

/**
 * Writes a text file that does not exist yet, with its directory. A container that is killed
 * meanwhile leaves no incomplete file.
 *
 * @param isSecret whether only its owner can read it; otherwise its group can, too
 * @throws Error that names the file and the remedy
 */
export async function writeNewFile(
  file: string,
  text: string,
  { isSecret }: { readonly isSecret: boolean } = { isSecret: false },
): Promise<void> {
  try {
    await mkdir(path.dirname(file), { recursive: true, mode: PARENT_MODE });
    await rm(`${file}.new`, { force: true });
    await writeFile(`${file}.new`, text, { flag: 'wx', mode: isSecret ? 0o600 : 0o640 });
    await rename(`${file}.new`, file);
  } catch (error) {
    const user = process.getuid?.() ?? 'of the server';
    const remedy = `mount a directory there that user ${user} can write`;
    throw new Error(`cannot write ${file}: ${(error as Error).message}; ${remedy}`);
  }
}

/**
 * Gives a directory and everything below it to a user. Links are not followed, so that they cannot
 * name files outside.
 */
export async function giveTo(uid: number, file: string): Promise<void> {
  const stats = await lstat(file);
  if (stats.uid !== uid) await lchown(file, uid, -1);
  if (!stats.isDirectory()) return;
  for (const name of await readdir(file)) await giveTo(uid, path.join(file, name));
}
