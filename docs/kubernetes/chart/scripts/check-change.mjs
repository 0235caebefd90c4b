// The rules of templates/_check-change.tpl, for changes that Helm does not render with a view of
// the cluster: a rollback, or a sync of Argo CD. It needs only Node.js, so any image of Okapi does.
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';

const APP = 'app.kubernetes.io/name';
const RELEASE = 'app.kubernetes.io/instance';
const SERVERS = ['okapi', 'zookeeper'];

const { env } = process;
const wanted = JSON.parse(env.WANTED);
const { name } = wanted;
const ofAccount = (file) => readFileSync(`${dirname(env.NODE_EXTRA_CA_CERTS)}/${file}`, 'utf8');
const namespace = ofAccount('namespace');

const refusal = await findRefusal().catch(
  (error) => `cannot check the change: ${error.cause ?? error}; let this pod reach the API server`,
);
if (refusal !== null) {
  process.stderr.write(
    `${refusal}\nNothing was changed. If helm history shows pending-rollback, roll back to the revision that it shows as deployed.\n`,
  );
  process.exitCode = 1;
}

async function findRefusal() {
  const sets = await list('apis/apps/v1', 'statefulsets');
  const other = [...sets.values()].find((set) => set.metadata.name !== name && isOwn(set));
  if (other !== undefined) {
    return `cannot rename the ensemble ${other.metadata.name} to ${name}: it would start on other volumes; set fullnameOverride=${other.metadata.name}`;
  }
  const names = Array.from({ length: 9 }, (_, at) => `${name}-${at}`);
  const claims = await list('api/v1', 'persistentvolumeclaims');
  const volumeCount = names.findLastIndex((pod) => claims.has(`data-${pod}`)) + 1;
  if (!wanted.hasLogVolume && volumeCount > 0 && claims.has(`data-log-${name}-0`)) {
    return `cannot start without the volume data-log-${name}-0: it has the latest writes; set dataLogDir=/datalog, or delete the claims data-log-${name}-N if no member has ever started with them`;
  }
  const pods = await list('api/v1', `pods?labelSelector=statefulset.kubernetes.io/pod-name`);
  const members = [sets.get(name)?.spec.template, ...names.map((pod) => pods.get(pod))]
    .filter((pod) => pod !== undefined)
    .map(memberOf);
  if (members.length === 0) {
    return volumeCount === 0
      ? refusalOfNewVolumes(sets, claims)
      : ((await refusalOfKeptVolumes(volumeCount)) ?? refusalOfLostVolumes(claims, wanted.size));
  }
  const [{ size, firstId }] = members;
  if (size === 0) {
    return `cannot take over ${name}: its pods are those of another chart; see "From another chart" in docs/helm.md`;
  }
  const { serviceName, selector } = sets.get(name)?.spec ?? {};
  if (selector && (serviceName !== wanted.headless || selector.matchLabels[APP] !== wanted.app)) {
    return `cannot change the labels or the Service of the members: Kubernetes keeps those of a StatefulSet; set nameOverride=${selector.matchLabels[APP]} and service.headless.servicenameOverride=${serviceName}`;
  }
  const staying = names.slice(0, Math.min(size, wanted.size));
  const unready = staying.filter((pod) => !isReady(pods.get(pod)));
  if (firstId !== wanted.firstId && unready.length < size) {
    return `cannot change the numbers of the members: their volumes have them; set minServerId=${firstId}`;
  }
  // Pods can outlive their StatefulSet, and hold claims that are being deleted.
  const lost = !sets.has(name) && volumeCount > 0 && refusalOfLostVolumes(claims, staying.length);
  if (lost) return lost;
  const reason = size === wanted.size ? null : reasonAgainstSize(members, unready);
  return reason && `cannot change the number of members from ${size} to ${wanted.size}${reason}`;
}

function refusalOfNewVolumes(sets, claims) {
  const find = (objects, matches) =>
    [...objects.values()].find(
      (it) => it.metadata.labels?.[RELEASE] === wanted.release && matches(it),
    )?.metadata.name;
  const hasData = ({ metadata }) =>
    /^data-.*-0$/.test(metadata.name) && [...SERVERS, wanted.chart].includes(metadata.labels[APP]);
  const other =
    find(sets, ({ spec }) => SERVERS.includes(spec.template.spec.containers[0].name)) ??
    find(claims, hasData)?.replace(/^data-(log-)?|-0$/g, '');
  if (other === undefined || wanted.mayBeSecond) return null;
  return `cannot start ${name} on new, empty volumes: this release has the ensemble ${other}; to go on with its data, set fullnameOverride=${other}, or for a second ensemble fullnameOverride=${name}`;
}

async function refusalOfKeptVolumes(volumeCount) {
  const records = await list('api/v1', `configmaps?fieldSelector=metadata.name=${name}-ensemble`);
  const last = records.get(`${name}-ensemble`)?.data.replicaCount;
  if (Number(last ?? volumeCount) === wanted.size) return null;
  const remedy =
    last === undefined
      ? `set replicaCount to the number that the ensemble had last, and delete the claims data-${name}-N of members that were removed before; for missing claims, see "Lost volumes" in docs/helm.md`
      : `begin with replicaCount=${last}, or delete the ConfigMap ${name}-ensemble if another chart has changed that number since`;
  return `cannot start ${wanted.size} members on the volumes of ${last ?? volumeCount}: a majority could lack the latest writes; ${remedy}`;
}

function refusalOfLostVolumes(claims, size) {
  const isLog = (claim) => claim.replace(/\d$/, '') === `data-log-${name}-`;
  if (wanted.hasLogVolume && ![...claims.keys()].some(isLog)) {
    return `cannot start without the claims data-log-${name}-N: the latest writes would be missing; remove dataLogDir if the ensemble had none, or restore a backup`;
  }
  const kinds = wanted.hasLogVolume ? ['data', 'data-log'] : ['data'];
  const claimsOf = (_, at) => kinds.map((kind) => `${kind}-${name}-${at}`);
  const needed = Array.from({ length: size }, claimsOf).flat();
  const missing = needed.filter(
    (it) => !claims.has(it) || claims.get(it).metadata.deletionTimestamp,
  );
  if (missing.length === 0) return null;
  return `cannot start without the claims ${missing.join(', ')}: members on empty volumes could outvote those with the data; see "Lost volumes" in docs/helm.md`;
}

function reasonAgainstSize(members, unready) {
  const [{ size }] = members;
  const change = wanted.size - size;
  if (Math.abs(change) > 1) {
    const step = (_, at) => `replicaCount=${size + (at + 1) * Math.sign(change)}`;
    const steps = Array.from({ length: Math.abs(change) }, step).join(', then with ');
    return ` at once: the old and the new members could each have a majority. Upgrade with ${steps}, and let each rollout end`;
  }
  const wait = `Wait for kubectl -n ${namespace} rollout status statefulset/${name}`;
  const third = members.find((it) => it.size !== size && it.size !== wanted.size);
  if (third !== undefined) return ` yet: a pod still runs with ${third.size} members. ${wait}`;
  if ([...members, wanted].some((it) => it.size === 1 && it.mayStandAlone)) {
    return ': a standalone server is no member. The single server needs config.standaloneEnabled=false';
  }
  const isUndo = members.some((it) => it.size === wanted.size);
  if (isUndo || unready.length === 0) return null;
  return ` yet: members that are not ready may lack writes (${unready.join(', ')}). ${wait}`;
}

function isOwn({ metadata: { labels = {}, annotations = {} } }) {
  return (
    labels[RELEASE] === wanted.release &&
    (annotations['okapi/chart'] ?? labels[APP]) === wanted.chart &&
    (annotations['okapi/path'] ?? wanted.path) === wanted.path
  );
}

function memberOf({ spec }) {
  const variables = spec.containers.find((it) => it.name === 'okapi')?.env ?? [];
  const variable = (key) => variables.find((it) => it.name === key)?.value ?? '';
  const ids = variable('ZOO_SERVERS').match(/(?<=server\.)\d+(?==)/g) ?? [];
  const mayStandAlone = variable('ZOO_CFG_standaloneEnabled') !== 'false';
  return { size: ids.length, firstId: Number(ids[0]), mayStandAlone };
}

function isReady(pod) {
  const ready = pod?.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' && pod.metadata.deletionTimestamp === undefined;
}

/** Returns objects of the namespace by their names. */
async function list(api, resource) {
  const host = env.KUBERNETES_SERVICE_HOST.replace(/.*:.*/, '[$&]');
  const url = `https://${host}:${env.KUBERNETES_SERVICE_PORT}/${api}/namespaces/${namespace}/${resource}`;
  const reply = await fetch(url, { headers: { authorization: `Bearer ${ofAccount('token')}` } });
  if (!reply.ok) throw new Error(await reply.text());
  return new Map((await reply.json()).items.map((it) => [it.metadata.name, it]));
}
