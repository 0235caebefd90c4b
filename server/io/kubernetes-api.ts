import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, get, type RequestOptions } from 'node:https';
import { readLimited } from '../../lib/read-limited.ts';

export type KubernetesApiOptions = {
  /** Default: the variables of the process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Folder with `token`, `ca.crt` and `namespace`. Default: where Kubernetes mounts them. */
  readonly accountDir?: string;
  /** One limit for connecting and the whole reply. Default: 2 s. */
  readonly timeoutMs?: number;
};

type Reply = { readonly status: number | undefined; readonly text: string };

const ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';
/** More than the largest object that Kubernetes stores. */
const MAX_REPLY_BYTES = 4 << 20;

/** Reads objects in the namespace of this pod, with the rights of its service account. */
export class KubernetesApi {
  readonly #options: Required<KubernetesApiOptions>;
  /** Its idle connection does not keep the process alive. */
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 1 });

  constructor(options: KubernetesApiOptions = {}) {
    this.#options = { env: process.env, accountDir: ACCOUNT_DIR, timeoutMs: 2000, ...options };
  }

  /**
   * Resolves with the JSON text of a resource, or with null if it does not exist. Rejects with
   * `<why>; <remedy>`.
   * @param group such as `api/v1` or `apis/apps/v1`
   * @param resource path below the namespace, such as `statefulsets/zk/scale`
   */
  async get(group: string, resource: string): Promise<string | null> {
    const { env, timeoutMs } = this.#options;
    const host = env['KUBERNETES_SERVICE_HOST'];
    const port = env['KUBERNETES_SERVICE_PORT'] || '443';
    if (!host) {
      throw new Error(
        'KUBERNETES_SERVICE_HOST is not set; run this in a Kubernetes pod, or set declaredSize to a number or a file',
      );
    }
    // The kubelet rotates the token and the authority while the pod runs.
    const token = await this.#readAccountFile('token');
    const ca = await this.#readAccountFile('ca.crt');
    const namespace = await this.#readAccountFile('namespace');
    const path = `/${group}/namespaces/${namespace}/${resource}`;
    const headers = { authorization: `Bearer ${token}`, accept: 'application/json' };
    const end = new AbortController();
    const timer = setTimeout(() => end.abort(), timeoutMs);
    let reply: Reply;
    try {
      reply = await send({ host, port, path, headers, ca, agent: this.#agent, signal: end.signal });
    } catch (cause) {
      const { message, code } = cause as NodeJS.ErrnoException;
      const why = end.signal.aborted ? `no reply within ${timeoutMs / 1000} s` : message || code;
      throw new Error(
        `the request to the Kubernetes API at ${host} port ${port} failed (${why}); check that the API server runs, and that network policies let the pod reach it`,
        { cause },
      );
    } finally {
      clearTimeout(timer);
    }
    if (reply.status === 200) return reply.text;
    if (reply.status === 404) return null;
    throw new Error(explain(reply, `${resource} in the namespace ${namespace}`));
  }

  async #readAccountFile(name: string): Promise<string> {
    const path = `${this.#options.accountDir}/${name}`;
    try {
      return (await readFile(path, 'utf8')).trim();
    } catch (cause) {
      throw new Error(
        `${path} is unreadable (${(cause as NodeJS.ErrnoException).code}); mount the token of the pod's service account, as with automountServiceAccountToken: true`,
        { cause },
      );
    }
  }
}

async function send(options: RequestOptions): Promise<Reply> {
  // After the reply has begun, its reader also receives the error.
  const request = get(options).on('error', () => {});
  let reply: IncomingMessage;
  try {
    [reply] = await once(request, 'response');
  } catch (error) {
    // The server or a proxy may have dropped the idle connection.
    if (request.reusedSocket && !options.signal?.aborted) return send(options);
    throw error;
  }
  return { status: reply.statusCode, text: (await readLimited(reply, MAX_REPLY_BYTES)).toString() };
}

function explain({ status }: Reply, what: string): string {
  if (status === 401) {
    return "the Kubernetes API rejects the pod's token (HTTP 401); check that its service account exists, and delete the pod to get a new token";
  }
  if (status === 403) {
    return `the pod's service account may not read ${what} (HTTP 403); grant that with a Role and a RoleBinding`;
  }
  return `the Kubernetes API answers HTTP ${status} for ${what}; if that lasts, check the API server`;
}
