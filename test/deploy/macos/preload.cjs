// Makes a Node.js process on Linux take the branches for macOS.
require('../../support/keep-preload.cjs');
const { spawnSync } = require('node:child_process');
const { getHeapStatistics } = require('node:v8');

// The installed compiler is a program for Linux, which finds its libraries through /proc.
if (process.argv[1]?.endsWith('/tsc')) {
  const options = { env: { ...process.env, NODE_OPTIONS: '' }, stdio: 'inherit' };
  process.exit(spawnSync('unshare', ['--mount-proc', ...process.argv], options).status ?? 1);
}

Object.defineProperty(process, 'platform', { value: 'darwin' });
// Selects LMDB's binary.
process.env.npm_config_platform = 'linux';

// On Linux, the original reads /proc.
const rss = () => process.resourceUsage().maxRSS * 1024;
process.memoryUsage = () => {
  const heap = getHeapStatistics();
  return {
    rss: rss(),
    heapTotal: heap.total_heap_size,
    heapUsed: heap.used_heap_size,
    external: heap.external_memory,
    arrayBuffers: heap.external_memory,
  };
};
process.memoryUsage.rss = rss;
