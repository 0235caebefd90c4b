import { REPLACED_FILE } from '../../storage/files/replaced-folder.ts';
import type { DiskPorts } from '../command/disk-ports.ts';

/** Description in a folder of replaced files. */
export type WrittenFacts = { readonly reason?: string; readonly dataLogDir?: string };

/** Returns the description; null if the directory has none. */
export async function readReplacedFacts(
  folder: string,
  { readText }: Pick<DiskPorts, 'readText'>,
): Promise<WrittenFacts | null> {
  const text = await readText(`${folder}/${REPLACED_FILE}`);
  if (text === null) return null;
  try {
    const { reason, dataLogDir } = JSON.parse(text) as Record<string, unknown>;
    return {
      ...(typeof reason === 'string' ? { reason } : {}),
      ...(typeof dataLogDir === 'string' ? { dataLogDir } : {}),
    };
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
}
