// Keeps an empty member from starting if the ensemble has volumes under the bare name of its
// release. Rendered without a view of the cluster, the chart cannot find that name.
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';

const { env } = process;
const claim = `data-${env.RELEASE}-0`;
const asNew = `fullnameOverride=${env.NAME}, and delete this pod`;

if (!existsSync(`${env.DATA_DIR}/version-2`)) {
  const labels = await readLabels().catch((error) =>
    refuse(
      `cannot look for the claim ${claim}: ${error.cause ?? error}; let this pod reach the API server, or if there is no such claim, set ${asNew}`,
    ),
  );
  const isOwn = env.APPS.split(' ').includes(labels['app.kubernetes.io/name']);
  if (isOwn && labels['app.kubernetes.io/instance'] === env.RELEASE) {
    refuse(
      `cannot start on an empty volume: the claim ${claim} has this ensemble under its earlier name; set fullnameOverride=${env.RELEASE} and service.headless.servicenameOverride=${env.RELEASE}-members. To do without that data, set ${asNew}`,
    );
  }
}

async function readLabels() {
  const read = (file) => readFileSync(`${dirname(env.NODE_EXTRA_CA_CERTS)}/${file}`, 'utf8');
  const host = env.KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$&]');
  const path = `api/v1/namespaces/${read('namespace')}/persistentvolumeclaims/${claim}`;
  const reply = await fetch(`https://${host}:${env.KUBERNETES_SERVICE_PORT}/${path}`, {
    headers: { authorization: `Bearer ${read('token')}` },
    signal: AbortSignal.timeout(20_000),
  });
  if (reply.status === 404) return {};
  if (!reply.ok) throw new Error(await reply.text());
  return (await reply.json()).metadata.labels ?? {};
}

function refuse(text) {
  process.stderr.write(`${text}\n`);
  process.exit(1);
}
