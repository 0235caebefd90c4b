import { makeTempDir } from '../../../support/temp-dir.ts';
import { CLONE } from '../host/folders.ts';
import { runProgram } from '../host/run-program.ts';
import type { Namespace } from './namespace.ts';
import { NAME } from './release.ts';

/** The Secret with the certificate of a client. */
export const CLIENT_SECRET = 'client-tls';

/** Creates the Secrets as the manual says, and returns the settings of the chart for them. */
export async function setUpTls(namespace: Namespace): Promise<readonly string[]> {
  const temp = await makeTempDir('secure');
  const names = [`*.${NAME}-members`, `${NAME}.${namespace.name}`].map((it) => `--name=${it}`);
  const secure = [process.execPath, `${CLONE}/dist/cli/main.js`, 'secure'];
  await runProgram([...secure, NAME, ...names], { cwd: temp.path });
  for (const [secret, folder] of Object.entries({ [NAME]: 'server-1', [CLIENT_SECRET]: 'admin' })) {
    const files = `--from-file=${temp.path}/okapi-secure/${folder}`;
    await namespace.kubectl(['create', 'secret', 'generic', secret, files]);
  }
  await temp.remove();
  return [
    `tls.secret=${NAME}`,
    `token.secret=${NAME}`,
    'config.X509AuthenticationProvider\\.superUser=CN=admin',
  ];
}
