// Works around limits of Wine 8 in every Node.js process of the test bed.
require('../../support/keep-preload.cjs');
const fs = require('node:fs');
const Module = require('node:module');
const { Server, Socket } = require('node:net');

// Wine fails a connection whose keep-alive was set before it was established.
Socket.prototype.setKeepAlive = function () {
  return this;
};

// Unlike Windows, Wine cannot list named pipes. So a file in one folder stands for each of them.
const PIPES = '\\\\.\\pipe\\';
const PIPE_FILES = 'C:/pipes/';
const { listen } = Server.prototype;
Server.prototype.listen = function (options, ...rest) {
  if (options?.path?.startsWith(`${PIPES}okapi-`)) {
    const file = options.path.replace(PIPES, PIPE_FILES);
    fs.mkdirSync(PIPE_FILES, { recursive: true });
    fs.writeFileSync(file, '');
    this.once('close', () => fs.rmSync(file, { force: true }));
  }
  return listen.call(this, options, ...rest);
};
const { readdir } = fs.promises;
fs.promises.readdir = (folder, ...rest) => readdir(folder === PIPES ? PIPE_FILES : folder, ...rest);
Module.syncBuiltinESMExports();

// Under Wine, LMDB's `open` always fails with this error. The binding (3.5.9, `closeEnv`) then
// copies a path that it has freed, for which Windows' C library sometimes ends the process with
// 0xC0000409. So the error is thrown without that call.
function open() {
  throw Object.assign(new Error('Input/output error'), { code: 5 });
}
const load = Module.prototype.require;
Module.prototype.require = function (name) {
  const loaded = load.call(this, name);
  return name === 'lmdb' ? { ...loaded, open } : loaded;
};
