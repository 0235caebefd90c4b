import { readdir, readFile, readlink } from 'node:fs/promises';

/** Returns the TCP ports on which a process listens, sorted as texts. Needs Linux. */
export async function listeningPorts({ pid }: { readonly pid: number }): Promise<number[]> {
  const links = (await readdir(`/proc/${pid}/fd`)).map((fd) =>
    readlink(`/proc/${pid}/fd/${fd}`).catch(() => ''),
  );
  const own = new Set(await Promise.all(links));
  const tables = ['tcp', 'tcp6'].map((it) => readFile(`/proc/net/${it}`, 'latin1').catch(() => ''));
  const rows = (await Promise.all(tables))
    .join('')
    .split('\n')
    .map((it) => it.trim().split(/ +/));
  const found = rows.filter((it) => it[3] === '0A' && own.has(`socket:[${it[9]}]`));
  return [...new Set(found.map((it) => Number.parseInt(it[1]!.slice(-4), 16)))].sort();
}
