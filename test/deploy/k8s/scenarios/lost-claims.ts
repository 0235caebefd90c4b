import { NAME } from '../stage/release.ts';
import type { Stage } from '../stage/stage.ts';

/** Members on new volumes get the data of the others, also if they are the majority. */
export async function loseClaims(stage: Stage): Promise<void> {
  const { namespace, release } = stage;
  await stage.install();
  // Pod 0 is the one that bootstraps a new ensemble.
  for (const lost of [[0], [0, 2]]) {
    await stage.outage(`install again, without the claims ${lost}`, async () => {
      await release.uninstall();
      await namespace.kubectl(['delete', 'pvc', ...lost.map((at) => `data-${NAME}-${at}`)]);
      await release.install(stage.current);
    });
  }
  await stage.outage('scale to 0, and to 3 again', async () => {
    await release.scale(0);
    await release.untilReady();
    await release.scale(3);
  });
}
