// Runs Node.js with pipes of Windows: under Wine, its streams cannot use descriptors of Linux.
const { spawn } = require('node:child_process');
const { writeSync } = require('node:fs');

const child = spawn(process.execPath, process.argv.slice(2), { stdio: ['ignore', 'pipe', 'pipe'] });
for (const from of [child.stdout, child.stderr]) from.on('data', (bytes) => writeSync(1, bytes));
child.on('close', (code) => process.exit(code ?? 1));
