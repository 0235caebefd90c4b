// Works around limits of Wine 8 in every Node.js process of the test bed.
require('../../support/keep-preload.cjs');
const Module = require('node:module');
const { Socket } = require('node:net');

// Wine fails a connection whose keep-alive was set before it was established.
Socket.prototype.setKeepAlive = function () {
  return this;
};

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
