import { readFileSync } from 'node:fs';
import path from 'node:path';
import type { Need } from '../../server/ops/admin/access.ts';
import {
  API_ROUTES,
  COMMAND_LIST,
  COMMAND_ROUTES,
  PATH_ROUTES,
  type Route,
} from '../../server/ops/http/access-table.ts';
import { DOCS } from './docs-folder.ts';

const PAGE = path.join(DOCS, 'reference/http.md');
const MARK = '<!-- `npm run docs` writes this table from server/ops/http/access-table.ts. -->\n\n';

/** Returns docs/reference/http.md with the current table of access; the rest is written by hand. */
export function httpPage(): string {
  const [before, after] = readFileSync(PAGE, 'utf8').split(MARK);
  if (after === undefined) throw new Error(`${PAGE} lacks the line ${MARK}`);
  return `${before}${MARK}${table()}${after.slice(after.indexOf('\n\n'))}`;
}

function table(): string {
  const groups = [
    ...rowsOf(PATH_ROUTES, () => ''),
    ...rowsOf(API_ROUTES, () => ''),
    ...rowsOf(COMMAND_ROUTES, ({ access }) =>
      access.isAdminServer ? 'AdminServer: ' : 'Okapi’s commands: ',
    ),
  ];
  const head = '| Route | Client ports | `admin.serverPort` | `metricsProvider.httpPort` |';
  return [head, '| --- | --- | --- | --- |', ...groups].join('\n');
}

/** Returns one line for all routes with the same access. */
function rowsOf(routes: readonly Route[], titleOf: (route: Route) => string): readonly string[] {
  return [...new Set(routes.map(({ access }) => access))].map((access) => {
    const group = routes.filter((route) => route.access === access);
    const { client, admin, metrics } = access;
    const names = `${titleOf(group[0]!)}${group.map(nameOf).join(', ')}`;
    return `| ${[names, cell(client), cell(admin), cell(metrics)].join(' | ')} |`;
  });
}

function nameOf({ method, name, word }: Route): string {
  const target = `${method === 'GET' ? '' : `${method} `}${name === COMMAND_LIST ? '/commands' : name}`;
  return `\`${target}\`${word === null ? '' : ` (${word})`}`;
}

function cell(need: Need): string {
  if (need === 'absent') return '–';
  if (need === 'nothing') return 'everybody';
  if (need === 'enabled or admin') return '`admin.enableServer=true` or administrator';
  if (need === 'ticket') return 'ticket and ACLs';
  return need.replace('word', 'whitelist').replace('admin', 'administrator');
}
