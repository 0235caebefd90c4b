// Works around limits of Wine 8 in every Node.js process of the test bed.
require('../support/keep-preload.cjs');
const { Socket } = require('node:net');

// Wine fails a connection whose keep-alive was set before it was established.
Socket.prototype.setKeepAlive = function () {
  return this;
};
