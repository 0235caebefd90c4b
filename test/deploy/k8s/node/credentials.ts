import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { issue, keyStoreOf, rsaKey } from '../../../support/pki.ts';
import { API_SERVICE_ADDRESS, API_URL, NODE_ADDRESS } from './addresses.ts';

/** Writes the keys of a new cluster, and the `kubeconfig` of its administrator and components. */
export function writeCredentials(folder: string): void {
  const authority = issue({ name: 'kubernetes-ca', isAuthority: true });
  const names = ['', '.default', '.default.svc', '.default.svc.cluster.local'];
  const host = [NODE_ADDRESS, API_SERVICE_ADDRESS, ...names.map((it) => `kubernetes${it}`)];
  const token = randomUUID();
  const cluster = { server: API_URL, 'certificate-authority': `${folder}/ca.pem` };
  const files = {
    'ca.pem': authority.pem,
    'api.pem': keyStoreOf(issue({ name: 'kube-apiserver', by: authority, host })),
    'accounts.pem': rsaKey(2048).export({ type: 'pkcs1', format: 'pem' }),
    token,
    'tokens.csv': `${token},admin,admin,system:masters\n`,
    kubeconfig: JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'admin', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      'current-context': 'test',
    }),
  };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(`${folder}/${name}`, text, { mode: 0o600 });
  }
}
