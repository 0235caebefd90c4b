// Fails `npm start` with a remedy if there is no build, as after `npm ci --ignore-scripts`.
import { existsSync } from 'node:fs';

// The console is the last part of a build that a server needs.
if (!['dist/cli/main.js', 'dist/ui/index.html'].every(existsSync)) {
  const remedy = existsSync('node_modules/typescript')
    ? 'npm run build'
    : 'npm ci && npm run build';
  process.stderr.write(`cannot start Okapi: it is not built; run ${remedy}\n`);
  process.exitCode = 1;
}
