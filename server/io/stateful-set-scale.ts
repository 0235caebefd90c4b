import { INTEGER, objectOf, parseShaped, TEXT } from '../../lib/json-shape.ts';
import { KubernetesApi } from './kubernetes-api.ts';

const SPEC = objectOf<{ replicas: number | undefined }>({
  replicas: (value): value is number | undefined =>
    value === undefined || (INTEGER(value) && value >= 0),
});
const SCALE = objectOf<{ kind: string; spec: { replicas: number | undefined } }>({
  kind: TEXT,
  spec: SPEC,
});

/**
 * Returns the function that reads how many replicas a StatefulSet in the pod's namespace should
 * have. It rejects with `<why>; <remedy>`.
 */
export function scaleReader(
  name: string,
  api: KubernetesApi = new KubernetesApi(),
): () => Promise<number> {
  return async () => {
    const text = await api.get('apis/apps/v1', `statefulsets/${encodeURIComponent(name)}/scale`);
    if (text === null) {
      throw new Error(`the pod's namespace has no StatefulSet ${name}; check declaredSize`);
    }
    const scale = parseShaped(text, SCALE);
    if (scale?.kind !== 'Scale') {
      throw new Error(
        `the reply for the StatefulSet ${name} is not a scale; check that KUBERNETES_SERVICE_HOST names the API server`,
      );
    }
    // The API omits the field if it is 0.
    return scale.spec.replicas ?? 0;
  };
}
