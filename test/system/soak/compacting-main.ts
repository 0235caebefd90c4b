/** The command, with a server that begins to compact its tree at each tick. */
import { appendFile } from 'node:fs/promises';
import { runProcess } from '../../../cli/run-process.ts';
import { MemoryReclaimer } from '../../../server/clients/memory/memory-reclaimer.ts';
import { DataTree } from '../../../storage/tree/data-tree.ts';
import { wrap } from '../../sim/checkers/wrap.ts';
import { PASSES_FILE } from './programs.ts';

const { compact } = DataTree.prototype;
let movesEverything = false;

// Each pass of the server's own scope is followed by one that moves every block.
DataTree.prototype.compact = function (scope) {
  if (!compact.call(this, movesEverything ? 'everything' : scope)) return false;
  movesEverything = !movesEverything;
  if (movesEverything) return false;
  void appendFile(PASSES_FILE, '.');
  return true;
};

wrap(MemoryReclaimer.prototype, 'onTick', (_, onTick, reclaimer) => {
  reclaimer.compact();
  return onTick();
});

await runProcess(process.argv.slice(2));
