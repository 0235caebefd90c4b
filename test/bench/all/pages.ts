import { markdownTable, replaceBlock } from './markdown.ts';
import { RefusalError, type Results } from './results.ts';
import { commandOf } from './sections.ts';
import {
  type Block,
  type Lookup,
  NOT_MEASURED,
  PERFORMANCE_BLOCKS,
  README_BLOCKS,
} from './tables.ts';

/** The files that receive tables, relative to the repository. */
export const PAGES: Readonly<Record<string, Readonly<Record<string, Block>>>> = {
  'docs/reference/performance.md': PERFORMANCE_BLOCKS,
  'README.md': README_BLOCKS,
};

/**
 * Rewrites all tables of a page. No earlier figure remains: the cells of a section that `results`
 * lacks say that it was not measured.
 *
 * With the scope `measured`, only the rows of the sections in `results` are rewritten, and their
 * commands name the commit.
 *
 * @returns the page, and the names of the samples that a measured section should have had
 * @throws RefusalError if the markers of a table are missing, or if it would get two commits
 */
export function renderPage(
  page: string,
  blocks: Readonly<Record<string, Block>>,
  results: Results,
  scope: 'all' | 'measured' = 'all',
): { readonly text: string; readonly missing: readonly string[] } {
  const missing = new Set<string>();
  let isMeasured = false;
  const of: Lookup = (section, ...name) => {
    const samples = results.sections[section]?.samples;
    isMeasured ||= samples !== undefined;
    const values = samples?.[name.join('/')];
    if (samples !== undefined && values === undefined) missing.add(`${section}: ${name.join('/')}`);
    return values ?? [];
  };
  let text = page;
  for (const [name, { sections, rows }] of Object.entries(blocks)) {
    const commands = sections
      .map((section) => commandOf(section, 'full'))
      .map((words) => `npm run bench -- ${words.join(' ')}`);
    isMeasured = false;
    let table = markdownTable(rows(of, results));
    if (scope === 'measured') {
      if (!isMeasured) continue;
      const lacking = sections.find((section) => !(section in results.sections));
      if (lacking !== undefined) {
        throw new RefusalError(`the table ${name} cannot be updated in part; add ${lacking}`);
      }
      if (sections.length === 0) table = withEarlierRows(table, page);
      else commands.unshift(provenanceOf(results));
    }
    const above = commands.length === 0 ? '' : `\`\`\`sh\n${commands.join('\n')}\n\`\`\`\n\n`;
    text = replaceBlock(text, name, above + table);
  }
  return { text, missing: [...missing] };
}

function provenanceOf({ setting: { commit, apache } }: Results): string {
  return `# Measured on commit ${commit.slice(0, 8)}, with Apache ZooKeeper ${apache}.`;
}

/** Replaces each row that lacks figures by the row of `page` with the same label. */
function withEarlierRows(table: string, page: string): string {
  const labelOf = (row: string): string | undefined => row.split('|')[1];
  const earlier = new Map(page.split('\n').map((row) => [labelOf(row), row]));
  return table
    .split('\n')
    .map((row) => (row.includes(NOT_MEASURED) ? (earlier.get(labelOf(row)) ?? row) : row))
    .join('\n');
}
