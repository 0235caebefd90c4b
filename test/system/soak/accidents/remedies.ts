/** What a user does after an accident, with nothing but what Okapi prints or shows. */
import assert from 'node:assert/strict';
import type { ApiRows, ApiUndoLine, ApiUndoPlan } from '../../../../subtree/api/undo-types.ts';
import { ApiCaller } from '../../../support/api-caller.ts';
import { runLine, runUndo } from '../command-line.ts';
import { HOST } from '../raw-connection.ts';

/** The API changes nothing without one. */
export const LOGIN = 'operator:secret';

/** Where the user looks for the accident, and who has caused it. */
export type Clue = { readonly path: string; readonly session: string };

/** Takes back the first row of `okapi history`, or the whole if that names one. */
export async function undoByCommand(
  port: number,
  { path, session }: Clue,
  overwrite: boolean,
): Promise<void> {
  const server = `${HOST}:${port}`;
  const history = await runLine(server, `okapi history -r ${path} --author ${session}`);
  const [, zxid, details] =
    /^\S.*? (0x\w+) .*\n((?: .*\n)*)/m.exec(history) ?? assert.fail(history);
  const whole = /For the whole: (.*)/.exec(details!)?.[1];
  const command = whole ?? `okapi undo -r ${path} --row ${zxid}`;
  await runUndo(server, `${command} --yes${overwrite ? ' --overwrite' : ''}`);
}

/** Sends the requests of the console's "Put back", after "Plan the whole" if it offers that. */
export async function undoByButton(port: number, clue: Clue, overwrite: boolean): Promise<void> {
  const api = new ApiCaller(port, LOGIN);
  const [row] = await rowsOf(port, clue);
  assert(row?.kind === 'row', 'the accident has no row');
  let plan = await api.post<ApiUndoPlan>('undo/plan', { ...row.scope, row: row.lastZxid });
  if (plan.whole !== undefined) plan = await api.post<ApiUndoPlan>('undo/plan', plan.whole);
  if (overwrite) plan = await api.post<ApiUndoPlan>('undo/plan', { ...plan.target, overwrite });
  assert.deepEqual([...plan.conflicts, ...plan.behind], []);
  const reply = await fetch(`http://${HOST}:${port}/api/v1/undo`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...(await api.headers()) },
    body: JSON.stringify({ ...plan.target, fingerprint: plan.fingerprint, partial: false }),
  });
  const text = await reply.text();
  const lines = text
    .trim()
    .split('\n')
    .map((line): ApiUndoLine => JSON.parse(line));
  assert(
    lines.some(({ kind }) => kind === 'done'),
    text,
  );
}

export async function rowsOf(port: number, clue: Clue): Promise<ApiRows['rows']> {
  const api = new ApiCaller(port);
  const query = { ...clue, recursive: 'true' };
  let page = await api.get<ApiRows>('rows', query);
  const rows = [...page.rows];
  while (page.next !== null) {
    page = await api.get<ApiRows>('rows', { ...query, before: page.next });
    rows.push(...page.rows);
  }
  return rows;
}
