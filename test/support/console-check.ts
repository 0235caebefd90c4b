import assert from 'node:assert/strict';
import { adminHeaders } from './admin-token.ts';

/** Asserts that a server has the page of the console, the files that it names, and its routes. */
export async function assertServesConsole(port: number): Promise<void> {
  const headers = await adminHeaders(port);
  const get = async (name: string): Promise<string> => {
    const reply = await fetch(new URL(name, `http://127.0.0.1:${port}/ui/`), { headers });
    assert.equal(reply.status, 200, name);
    return reply.text();
  };
  const files = [...(await get('')).matchAll(/(?:src|href)="([^"]+)"/g)].map((match) => match[1]!);
  assert(
    files.some((name) => name.endsWith('.js')),
    'the page has a script',
  );
  for (const name of files) await get(name);
  assert.match(await get('LICENSES.txt'), /preact/);
  assert.match(await get('../api/v1/search?path=/&name=quota'), /\/zookeeper\/quota/);
}
