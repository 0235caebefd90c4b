// Passes the preloaded script of a test bed on to children whose environment is replaced.
const { ChildProcess } = require('node:child_process');

const pair = `NODE_OPTIONS=${process.env.NODE_OPTIONS}`;
const { spawn } = ChildProcess.prototype;
ChildProcess.prototype.spawn = function (options) {
  if (!options.envPairs.some((it) => it.startsWith('NODE_OPTIONS='))) options.envPairs.push(pair);
  return spawn.call(this, options);
};
