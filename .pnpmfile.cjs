// pnpm ignores package-lock.json. Later releases of the packages in AWS's SDK need Node.js 22, and
// their ranges admit them, so this hook gives pnpm the locked versions.
const { packages } = require('./package-lock.json');

function readPackage(manifest) {
  for (const name of Object.keys(manifest.dependencies ?? {})) {
    if (!/^@(aws|aws-sdk|smithy)\//.test(name)) continue;
    manifest.dependencies[name] = packages[`node_modules/${name}`].version;
  }
  return manifest;
}

module.exports = { hooks: { readPackage } };
