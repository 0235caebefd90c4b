import { cpSync, rmSync } from 'node:fs';
import path from 'node:path';

/**
 * Files that the templates of the chart read, then paths that the docs of earlier releases named,
 * each with its source in deploy/. They are copies, because `npm pack` drops symbolic links.
 */
export const DEPLOY_COPIES: readonly (readonly [copy: string, source: string])[] = [
  ['deploy/helm/copies/values.yaml', 'deploy/helm/values.yaml'],
  ['deploy/helm/copies/okapi-alerts.yml', 'deploy/prometheus/okapi-alerts.yml'],
  ['deploy/helm/copies/okapi-dashboard.json', 'deploy/grafana/okapi-dashboard.json'],
  ['cli/container/Dockerfile', 'deploy/docker/Dockerfile'],
  ['cli/container/Dockerfile.dockerignore', 'deploy/docker/Dockerfile.dockerignore'],
  ['docs/kubernetes/chart', 'deploy/helm'],
  ['docs/kubernetes/ensemble.yaml', 'deploy/kubernetes/ensemble.yaml'],
  ['docs/monitoring/okapi-alerts.yml', 'deploy/prometheus/okapi-alerts.yml'],
  ['docs/monitoring/okapi-dashboard.json', 'deploy/grafana/okapi-dashboard.json'],
];

/** Replaces each copy in the clone at `root`. */
export function writeDeployCopies(root: string): void {
  for (const [copy, source] of DEPLOY_COPIES) {
    rmSync(path.join(root, copy), { recursive: true, force: true });
    cpSync(path.join(root, source), path.join(root, copy), { recursive: true });
  }
}
