import { linkSync, mkdirSync, readdirSync } from 'node:fs';
import type { Namespace } from './namespace.ts';

const INTERVAL_MS = 500;

/**
 * Keeps the logs of all pods in a folder, by hard links, because the kubelet deletes them with the
 * pods. Returns the function that stops it.
 */
export function keepPodLogs({ name, cluster }: Namespace, folder: string): () => void {
  const pods = `${cluster}/log/pods`;
  const linked = new Set<string>();
  const linkNew = (): void => {
    try {
      for (const file of readdirSync(pods, { recursive: true, encoding: 'utf8' })) {
        const [namespace, pod, , container] = file.split(/[_/]/);
        if (namespace !== name || !file.endsWith('.log') || linked.has(file)) continue;
        const order = `${linked.size}`.padStart(2, '0');
        linkSync(`${pods}/${file}`, `${folder}/${order}-${pod}-${container}.log`);
        linked.add(file);
      }
    } catch (error) {
      // A pod has just been deleted; the next round finds the others.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  };
  mkdirSync(folder, { recursive: true });
  const timer = setInterval(linkNew, INTERVAL_MS);
  return () => {
    clearInterval(timer);
    linkNew();
  };
}
