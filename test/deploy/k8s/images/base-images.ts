/** What others pull from a registry. */
import { findProgram } from '../host/prerequisites.ts';
import { sh } from '../host/run-program.ts';
import { cached } from './cache.ts';
import { type Image, packLayer } from './image.ts';

/** Returns the image that holds the namespaces of a pod. Debian links catatonit statically. */
export async function pauseImage(signal: AbortSignal): Promise<Image> {
  const script = `${sh`install -D ${findProgram('catatonit')!} root/pause`}\n${packLayer('root')}`;
  const layer = await cached({ name: 'pause', script }, signal);
  return { layers: [layer], config: { Entrypoint: ['/pause', '-P'], User: '65535:65535' } };
}

/** Returns a root folder like `node:VERSION-bookworm-slim`: Debian, Node.js, npm and a user. */
export async function nodeRoot(version: string, signal: AbortSignal): Promise<string> {
  const debian = await cached(
    {
      name: 'debian',
      script: 'mmdebstrap --variant=minbase --include=libatomic1 bookworm root.tar',
    },
    signal,
  );
  const node = `node-linux-${process.arch}`;
  const script = sh`
    mkdir root
    tar -x --numeric-owner -f ${debian}/root.tar -C root
    npm install --prefix packages --no-audit --no-fund ${node}@${version} npm@11
    mkdir -p root/usr/local/lib/node_modules
    mv packages/node_modules/${node}/bin/node root/usr/local/bin/
    mv packages/node_modules/npm root/usr/local/lib/node_modules/
    ln -s ../lib/node_modules/npm/bin/npm-cli.js root/usr/local/bin/npm
    chroot root useradd --uid 1000 --user-group --shell /bin/bash --create-home node
    rm -r packages`;
  return `${await cached({ name: 'node', script }, signal)}/root`;
}
