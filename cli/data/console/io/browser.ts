import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/**
 * Opens a link that has a secret in the user's browser. Every user of a machine can read the
 * arguments of a process, so the browser gets a file that only this user can read, and that
 * redirects to the link.
 *
 * @param link needs no escaping in HTML
 * @returns a function that removes the file
 */
export function openInBrowser(link: string, onFailure: (reason: string) => void): () => void {
  const program = browserProgram();
  if (program === null) return () => {};
  let folder: string | null = null;
  const remove = (): void => {
    if (folder !== null) rmSync(folder, { recursive: true, force: true });
    process.off('exit', remove);
  };
  process.once('exit', remove);
  try {
    folder = mkdtempSync(join(tmpdir(), 'okapi-console-'));
    const file = join(folder, 'open.html');
    const page =
      `<!doctype html><meta charset="utf-8"><meta http-equiv="refresh" content="0;url=${link}">` +
      `<title>Okapi</title><a href="${link}">Open the console</a>\n`;
    writeFileSync(file, page, { mode: 0o600 });
    // A browser can run for weeks, and shows its environment to its extensions and children.
    const { OKAPI_AUTH: _auth, OKAPI_TOKEN: _token, ...env } = process.env;
    // In its own process group, the browser survives the Ctrl-C that ends the command.
    spawn(program, [pathToFileURL(file).href], { env, detached: true, stdio: 'ignore' })
      .on('error', (error) => onFailure(error.message))
      .unref();
  } catch (error) {
    onFailure((error as Error).message);
  }
  return remove;
}

/** Returns null if the user has no screen on this machine. */
function browserProgram(): string | null {
  const { BROWSER, DISPLAY, WAYLAND_DISPLAY, SSH_CONNECTION } = process.env;
  if (BROWSER === 'none') return null;
  if (BROWSER) return BROWSER;
  if (process.platform === 'darwin') return SSH_CONNECTION ? null : 'open';
  if (process.platform === 'win32') return 'explorer.exe';
  return DISPLAY || WAYLAND_DISPLAY ? 'xdg-open' : null;
}
