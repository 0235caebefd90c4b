/** Which names the metrics and `stat` may contain for one reader. Other lines are omitted. */
export type ShownNames = {
  /** Names of the children of `/`, by which traffic and quotas are counted. */
  readonly znodes: boolean;
  /** Addresses of clients. */
  readonly clients: boolean;
};

export const ALL_NAMES: ShownNames = { znodes: true, clients: true };
export const NO_NAMES: ShownNames = { znodes: false, clients: false };

/** Returns whether a metric may be shown. */
export function isShown(metric: string, { znodes, clients }: ShownNames): boolean {
  if (metric.endsWith('_per_namespace')) return znodes;
  return clients || !metric.startsWith('okapi_top_client_');
}
