import { createHash } from 'node:crypto';

/**
 * Returns the text of a zoo.cfg that is written before the command of a container runs. That
 * command can edit the file, as in the official image, or set further variables, as in Confluent's.
 * The checksum tells the two apart.
 */
export function toDraft(config: string): string {
  const checksum = createHash('sha256').update(config).digest('hex').slice(0, 16);
  return `# Unless it is edited, the server writes this file again (${checksum}).\n${config}`;
}

/** Whether a text is a result of `toDraft` that nobody has edited. */
export function isUneditedDraft(text: string): boolean {
  return text === toDraft(text.slice(text.indexOf('\n') + 1));
}
