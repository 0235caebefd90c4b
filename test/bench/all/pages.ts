import { markdownTable, replaceBlock } from './markdown.ts';
import type { Results } from './results.ts';
import { commandOf } from './sections.ts';
import { type Block, type Lookup, PERFORMANCE_BLOCKS, README_BLOCKS } from './tables.ts';

/** The files that receive tables, relative to the repository. */
export const PAGES: Readonly<Record<string, Readonly<Record<string, Block>>>> = {
  'docs/performance.md': PERFORMANCE_BLOCKS,
  'README.md': README_BLOCKS,
};

/**
 * Rewrites all tables of a page. No earlier figure remains: the cells of a section that `results`
 * lacks say that it was not measured.
 *
 * @returns the page, and the names of the samples that a measured section should have had
 * @throws RefusalError if the markers of a table are missing
 */
export function renderPage(
  page: string,
  blocks: Readonly<Record<string, Block>>,
  results: Results,
): { readonly text: string; readonly missing: readonly string[] } {
  const missing = new Set<string>();
  const of: Lookup = (section, ...name) => {
    const samples = results.sections[section]?.samples;
    const values = samples?.[name.join('/')];
    if (samples !== undefined && values === undefined) missing.add(`${section}: ${name.join('/')}`);
    return values ?? [];
  };
  let text = page;
  for (const [name, { sections, rows }] of Object.entries(blocks)) {
    const commands = sections
      .map((section) => commandOf(section, 'full'))
      .map((words) => `npm run bench -- ${words.join(' ')}`);
    const above = commands.length === 0 ? '' : `\`\`\`sh\n${commands.join('\n')}\n\`\`\`\n\n`;
    text = replaceBlock(text, name, above + markdownTable(rows(of, results)));
  }
  return { text, missing: [...missing] };
}
