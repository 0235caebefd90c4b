export type Instruction = { readonly name: string; readonly text: string };

/** Folders that `Dockerfile.dockerignore` excludes. */
export const IGNORED: ReadonlySet<string> = new Set(['node_modules', 'dist', '.git']);

/** Returns the instructions of each stage. */
export function readStages(dockerfile: string): readonly (readonly Instruction[])[] {
  const stages: Instruction[][] = [];
  const text = dockerfile.replace(/^\s*#.*\n/gm, '').replace(/\\\n/g, ' ');
  for (const line of text.split('\n')) {
    const [, name, rest = ''] = /^([A-Z]+)\s+(.*)$/.exec(line) ?? [];
    if (name === 'FROM') stages.push([]);
    if (name !== undefined) stages.at(-1)?.push({ name, text: rest });
  }
  return stages;
}
