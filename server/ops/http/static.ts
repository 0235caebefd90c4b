/** Serves the pages of the console below `/ui/`, in a server and in `okapi console`. */
import { createHash } from 'node:crypto';
import { type HttpReply, type HttpRequest, textReply } from './http-message.ts';

export const CONSOLE_PATH = '/ui/';

/** Resolves with all files of the console by name. `NAME.gz` is the compressed copy of `NAME`. */
export type StaticFiles = () => Promise<ReadonlyMap<string, Uint8Array>>;

/** No inline code, no request to another origin, no form that navigates, and no frame around. */
const POLICY = [
  "default-src 'self'",
  "img-src 'self' data:",
  "object-src 'none'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const HEADERS = {
  'content-security-policy': POLICY,
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  vary: 'accept-encoding',
};

const TYPES: ReadonlyMap<string, string> = new Map([
  ['html', 'text/html; charset=utf-8'],
  ['js', 'text/javascript; charset=utf-8'],
  ['css', 'text/css; charset=utf-8'],
  ['svg', 'image/svg+xml'],
  ['txt', 'text/plain; charset=utf-8'],
]);

/** The build puts a hash of the content into these names. */
const HASHED_NAME = /-[\da-f]{8}\.\w+$/;

/** Returns whether `consoleReply` answers a request: one for `/ui`, or a browser's for `/`. */
export function isForConsole({ path, method, headers }: HttpRequest): boolean {
  if (path === '/') return method === 'GET' && headers['accept']?.includes('text/html') === true;
  return `${path}/`.startsWith(CONSOLE_PATH);
}

/** Answers a request that `isForConsole`. Redirects are relative, for proxies with a prefix. */
export async function consoleReply(request: HttpRequest, files: StaticFiles): Promise<HttpReply> {
  const { path, method, headers } = request;
  if (method !== 'GET') return textReply(405, `${path} is for GET requests\n`, { allow: 'GET' });
  if (!path.startsWith(CONSOLE_PATH)) {
    return textReply(302, `the console is at ${CONSOLE_PATH}\n`, { location: 'ui/' });
  }
  const all = await files();
  const name = path.slice(CONSOLE_PATH.length) || 'index.html';
  const type = TYPES.get(name.slice(name.lastIndexOf('.') + 1));
  const plain = all.get(name);
  if (plain === undefined || type === undefined) {
    return textReply(404, `the console has no file ${path}; reload the page\n`, HEADERS);
  }
  const packed = acceptsGzip(headers['accept-encoding'] ?? '') ? all.get(`${name}.gz`) : undefined;
  const body = packed ?? plain;
  const etag = `"${createHash('sha256').update(body).digest('base64url').slice(0, 22)}"`;
  const caching = HASHED_NAME.test(name) ? 'max-age=31536000, immutable' : 'no-cache';
  const common = { ...HEADERS, etag, 'cache-control': caching };
  if (headers['if-none-match']?.includes(etag) === true) {
    return { status: 304, headers: common, body: '' };
  }
  const encoding = packed === undefined ? {} : { 'content-encoding': 'gzip' };
  return { status: 200, headers: { ...common, ...encoding, 'content-type': type }, body };
}

function acceptsGzip(header: string): boolean {
  return header.split(',').some((entry) => {
    const [coding, weight = 'q=1'] = entry.split(';').map((part) => part.trim().toLowerCase());
    return coding === 'gzip' && Number(weight.slice('q='.length)) > 0;
  });
}
