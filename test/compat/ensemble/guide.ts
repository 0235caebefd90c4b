/** Runs the commands of a document for operators exactly as they are written. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';

/** Path from dist/test/compat/ensemble to the repository. */
const DOCS = path.resolve(import.meta.dirname, '../../../../docs');

/**
 * Returns all lines of the `sh` blocks below a heading, up to the next heading. @throws if there
 * are none
 */
export async function commandsOf(document: string, heading: string): Promise<readonly string[]> {
  const text = await readFile(path.join(DOCS, document), 'utf8');
  const section = text.split(/^## /m).find((part) => part.startsWith(`${heading}\n`)) ?? '';
  const commands = [...section.matchAll(/^```sh\n(.*?)^```$/gms)].flatMap(([, block = '']) =>
    block.trimEnd().split('\n'),
  );
  if (commands.length === 0) throw new Error(`${document} has no commands below «${heading}»`);
  return commands;
}
