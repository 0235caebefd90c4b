import { readFile, readlink, stat } from 'node:fs/promises';
import { connect } from 'node:net';
import { uptime } from 'node:os';
import { json } from 'node:stream/consumers';
import type { JavaProcess } from '../../../config/flags/apache-settings.ts';
import { startMs } from '../../../lib/cpu-time.ts';
import { nullIfMissing } from '../../../lib/error-code.ts';
import { ifGoneOrHidden } from '../../../lib/io/proc-errors.ts';
import { sendHttp } from '../../../lib/io/send-http.ts';
import { readTextFile } from '../../../server/io/text-file.ts';
import { JAVA } from '../../../storage/io/java-writer.ts';

const ANSWER_TIMEOUT_MS = 5000;

/** Reads what a JVM was started with. Null if the process is hidden, or is no JVM. Needs Linux. */
export function readJavaProcess(pid: number): Promise<JavaProcess | null> {
  const folder = `/proc/${pid}`;
  const wordsOf = async (name: string): Promise<string[]> =>
    (await readFile(`${folder}/${name}`, 'utf8')).split('\0').slice(0, -1);
  // The JVM can have another working directory, and in a container another root.
  const fileOf = (path: string): string => `${folder}/${path[0] === '/' ? 'root' : 'cwd/'}${path}`;
  const read = async (): Promise<JavaProcess | null> => {
    if (!JAVA.test(await readlink(`${folder}/exe`))) return null;
    const variables = await wordsOf('environ');
    const startedMs =
      Date.now() - 1000 * uptime() + startMs(await readFile(`${folder}/stat`, 'latin1'));
    return {
      pid,
      args: (await wordsOf('cmdline')).slice(1),
      environmentVariable: (name) =>
        variables.find((it) => it.startsWith(`${name}=`))?.slice(name.length + 1),
      readText: (path) => readTextFile(fileOf(path)),
      hasChanged: async (path) => {
        const found = await stat(fileOf(path)).catch(nullIfMissing);
        // Both clocks of /proc count in steps of 10 ms, and a JVM needs longer to read a file.
        return found === null || found.ctimeMs > startedMs + 20;
      },
    };
  };
  return read().catch(ifGoneOrHidden(null));
}

/** Resolves with the reply to a command of an AdminServer without TLS; null if there is none. */
export async function askAdminServer(
  address: { readonly host: string; readonly port: number },
  path: string,
): Promise<Readonly<Record<string, unknown>> | null> {
  try {
    const signal = AbortSignal.timeout(ANSWER_TIMEOUT_MS);
    const reply = await sendHttp({ connect: () => connect(address), path, signal });
    const fields = Object(await json(reply));
    return reply.statusCode === 200 && fields.error === null ? fields : null;
  } catch {
    return null;
  }
}
