import { Chroot } from '../../../client/chroot.ts';
import { isBelow } from '../../../lib/text/znode-path.ts';
import { ROOT_PATH } from '../../../protocol/path.ts';
import type { ApiChange, ApiGap, ApiRow, HistoryApi } from '../../../subtree/api/api-types.ts';

/** Returns an API whose paths are below `prefix`, as those of a session with this chroot. */
export function chrootApi(api: HistoryApi, prefix: string): HistoryApi {
  if (prefix === '') return api;
  const chroot = new Chroot(prefix);
  const toServer = <T extends { readonly path: string }>(query: T): T => ({
    ...query,
    path: chroot.toServer(query.path),
  });
  const toClient = <T extends object>(value: T): T =>
    'path' in value ? { ...value, path: chroot.toClient(value.path as string) } : value;
  /** An action can reach beyond the chroot. */
  const topToClient = <T extends { readonly path: string }>(value: T): T =>
    isBelow(value.path, prefix) ? toClient(value) : { ...value, path: ROOT_PATH };
  const rowToClient = (row: ApiRow | ApiGap): ApiRow | ApiGap =>
    row.kind === 'gap'
      ? row
      : {
          ...toClient(row),
          changes: row.changes.map<ApiChange>(toClient),
          ...(row.action && { action: topToClient(row.action) }),
          ...(row.move && {
            move: { from: chroot.toClient(row.move.from), into: chroot.toClient(row.move.into) },
          }),
          ...(row.whole && { whole: topToClient(row.whole) }),
        };
  return {
    async history(query) {
      const page = await api.history(toServer(query));
      return { ...page, rows: page.rows.map(rowToClient) };
    },
    activity: (query) => api.activity(toServer(query)),
    async *changes(query) {
      for await (const line of api.changes(toServer(query))) yield toClient(line);
    },
    async node(query) {
      const reply = await api.node(toServer(query));
      return { ...reply, node: toClient(reply.node) };
    },
    children: (query) => api.children(toServer(query)),
    async *export(query) {
      for await (const line of api.export(toServer(query))) yield toClient(line);
    },
    authors: (txns) => api.authors(txns),
  };
}
