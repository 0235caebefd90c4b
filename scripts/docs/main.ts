/** Writes the generated pages: `npm run docs`. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { DOCS } from './docs-folder.ts';
import { GENERATED_PAGES } from './pages.ts';

for (const [file, render] of GENERATED_PAGES) {
  writeFileSync(path.join(DOCS, file), await render());
}
