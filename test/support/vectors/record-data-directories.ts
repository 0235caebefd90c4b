/**
 * Records a small data directory of each older release of Apache ZooKeeper that is installed, and
 * what the server answered: see data-directories/README.md.
 */
import { rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readServerState } from '../../compat/takeover/server-state.ts';
import { type ApacheRelease, findReleases } from '../apache-releases.ts';
import { startApache } from '../apache-server.ts';
import { SUPER_DIGEST } from '../targets.ts';
import { makeTempDir } from '../temp-dir.ts';
import { fillServer, toRecord } from './fill-server.ts';
import { keepFiles } from './keep-files.ts';
import { RELEASE_DIRECTORIES } from './release-directories.ts';

for (const release of findReleases().filter(({ version }) => version < '3.9'))
  await record(release);

async function record({ version, installation }: ApacheRelease): Promise<void> {
  const temp = await makeTempDir('vectors');
  const dataDir = path.join(temp.path, 'data');
  const server = await startApache({
    installation,
    dataDir,
    // A snapshot every ten to twenty txns.
    config: { snapCount: '20', maxSessionTimeout: '600000' },
    javaProperties: {
      'zookeeper.extendedTypesEnabled': 'true',
      'zookeeper.DigestAuthenticationProvider.superDigest': SUPER_DIGEST,
    },
  });
  try {
    const sessions = await fillServer(server, { isNew: version >= '3.5' });
    const state = await readServerState(server, { counts: version >= '3.6' });
    await server.kill('SIGKILL');
    const folder = path.join(RELEASE_DIRECTORIES, version);
    await rm(folder, { recursive: true, force: true });
    await keepFiles(dataDir, folder);
    const text = JSON.stringify(toRecord(state, sessions), null, 1);
    await writeFile(path.join(folder, 'state.json'), `${text}\n`);
  } finally {
    await server.stop();
    await temp.remove();
  }
}
