/** Writes the generated pages, and the copies of deploy/: `npm run docs`. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { writeDeployCopies } from './deploy-copies.ts';
import { DOCS } from './docs-folder.ts';
import { GENERATED_PAGES } from './pages.ts';

for (const [file, render] of GENERATED_PAGES) {
  writeFileSync(path.join(DOCS, file), await render());
}
writeDeployCopies(path.dirname(DOCS));
