/** A provisioner of `local` volumes. Unlike `hostPath`, they get the `fsGroup` of a pod. */
import { mkdir, rm } from 'node:fs/promises';
import { NODE_NAME } from './addresses.ts';
import type { Api } from './api.ts';

const CLASS = 'standard';
const PROVISIONER = 'okapi.test/local';
const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const VOLUMES = '/api/v1/persistentvolumes';

type Metadata = {
  name: string;
  namespace: string;
  uid: string;
  annotations?: Record<string, string>;
};
type Volume = {
  metadata: Metadata;
  status: { phase: string };
  spec: { persistentVolumeReclaimPolicy: string };
};
type Claim = {
  metadata: Metadata;
  spec: {
    storageClassName: string;
    volumeName?: string;
    accessModes: string[];
    resources: { requests: object };
  };
};

export async function createStorageClass(api: Api): Promise<void> {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  await api('POST', '/apis/storage.k8s.io/v1/storageclasses', {
    metadata: { name: CLASS, annotations },
    provisioner: PROVISIONER,
    volumeBindingMode: 'WaitForFirstConsumer',
  });
}

/** Creates a volume in `folder` for each claim that waits, and deletes those without a claim. */
export async function reconcileVolumes(api: Api, folder: string): Promise<void> {
  const claims: Claim[] = JSON.parse(await api('GET', '/api/v1/persistentvolumeclaims')).items;
  const volumes: Volume[] = JSON.parse(await api('GET', VOLUMES)).items;
  for (const claim of claims) {
    const { annotations = {}, uid } = claim.metadata;
    if (annotations['volume.kubernetes.io/storage-provisioner'] !== PROVISIONER) continue;
    const name = `pvc-${uid}`;
    if (claim.spec.volumeName || volumes.some((it) => it.metadata.name === name)) continue;
    // Like a new ext4 file system.
    await mkdir(`${folder}/${name}`, { recursive: true, mode: 0o755 });
    await mkdir(`${folder}/${name}/lost+found`, { recursive: true, mode: 0o700 });
    await api('POST', VOLUMES, volumeFor(claim, { name, folder }));
  }
  for (const { metadata, spec, status } of volumes) {
    if (metadata.annotations?.[PROVISIONED_BY] !== PROVISIONER) continue;
    if (status.phase !== 'Released' || spec.persistentVolumeReclaimPolicy !== 'Delete') continue;
    await rm(`${folder}/${metadata.name}`, { recursive: true, force: true });
    await api('DELETE', `${VOLUMES}/${metadata.name}`);
  }
}

function volumeFor(
  { metadata, spec }: Claim,
  { name, folder }: { name: string; folder: string },
): object {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [NODE_NAME] }];
  return {
    metadata: { name, annotations: { [PROVISIONED_BY]: PROVISIONER } },
    spec: {
      storageClassName: spec.storageClassName,
      accessModes: spec.accessModes,
      capacity: spec.resources.requests,
      claimRef: { name: metadata.name, namespace: metadata.namespace, uid: metadata.uid },
      persistentVolumeReclaimPolicy: 'Delete',
      local: { path: `${folder}/${name}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  };
}
