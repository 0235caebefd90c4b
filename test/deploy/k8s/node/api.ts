import { API_URL } from './addresses.ts';

/** Sends a request to the API server, and resolves with the body. Rejects if it fails. */
export type Api = (method: string, path: string, body?: object) => Promise<string>;

/** For the node itself, which trusts the cluster's authority by NODE_EXTRA_CA_CERTS. */
export function apiWith(token: string): Api {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return async (method, path, content) => {
    const body = content === undefined ? null : JSON.stringify(content);
    const response = await fetch(`${API_URL}${path}`, { method, headers, body });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  };
}
