import { NOT_UTF8, undecodableLine } from '../../../lib/decode-text.ts';
import { InvocationError } from '../../command/exit.ts';
import { EXTRA_LINES, type ImageKind, KEY_PREFIX, VARIABLES } from './variable-table.ts';

/** Variables of a container by name, without empty ones. */
export type Variables = ReadonlyMap<string, string>;

/** Variables describe no server that could start. The message has one line for each problem. */
export class VariableError extends InvocationError {
  override readonly name: string = 'VariableError';
}

/**
 * Returns the variables of a container. `<name>_FILE` names a file with the value of `<name>`, as
 * for secrets. The addresses of other services are left out.
 *
 * @param readFile returns the text of a file; null if it does not exist
 * @throws Error if such a file cannot be read
 */
export async function readVariables(
  environment: Readonly<Record<string, string | undefined>>,
  readFile: (path: string) => Promise<string | null>,
): Promise<Variables> {
  const variables = new Map<string, string>();
  const files: [name: string, path: string][] = [];
  for (const [name, text = ''] of Object.entries(environment)) {
    const value = plainValue(name, text);
    if (value === '' || isServiceLink(name, value) || OF_DOCKERFILE.get(name) === value) continue;
    if (namesFile(name)) files.push([name, value]);
    else variables.set(name, value);
  }
  for (const [name, path] of files) {
    const text = await readFile(path).catch((error: Error) => {
      throw new Error(`${name}=${path}: ${error.message}; let the server’s user read the file`);
    });
    if (text === null) {
      throw new Error(`${name}=${path}: there is no such file; mount it, or remove the variable`);
    }
    const line = undecodableLine(text);
    if (line !== null) throw new Error(`${name}=${path}: line ${line} ${NOT_UTF8}`);
    const variable = name.slice(0, -FILE_SUFFIX.length);
    const value = plainValue(variable, text);
    if (value !== '') variables.set(variable, value);
  }
  return variables;
}

/** For scripts only. The `/.` tells it from a setting. */
const OF_DOCKERFILE: Variables = new Map([['ZOO_CONF_DIR', '/conf/.']]);
const FILE_SUFFIX = '_FILE';
const SERVER_PAIR = /(^["']?|\s)server\.\d+\s*=/;

/**
 * Returns a value without what a block of YAML or a file from Windows adds: the end of the last
 * line, and comments among several lines.
 */
function plainValue(name: string, text: string): string {
  const value = text.replace(/[\r\n]+$/, '');
  // A password can begin with #. Comments among pairs have the rules of `linesOfWords`.
  const hasPairs = name === EXTRA_LINES || (name === 'ZOO_SERVERS' && SERVER_PAIR.test(value));
  if (!value.includes('\n') || /PASSWORDS?$/i.test(name) || hasPairs) return value;
  const lines = value.split('\n').map((line) => line.replace(/(^|\s)#.*/s, '').trim());
  return lines.filter((line) => line !== '').join('\n');
}

/** Whether the variable names a file with the value of another one, as ZOO_SERVER_ID_FILE. */
function namesFile(name: string): boolean {
  if (!name.endsWith(FILE_SUFFIX) || VARIABLES.has(name)) return false;
  return name.startsWith(KEY_PREFIX) || VARIABLES.has(name.slice(0, -FILE_SUFFIX.length));
}

/**
 * Whether Kubernetes or a link of Docker has set the variable, for a service with a name such as
 * `zoo` or `zookeeper-client`: `ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.1:2181` is no setting.
 */
function isServiceLink(name: string, value: string): boolean {
  if (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value)) return true;
  return /_SERVICE_(HOST$|PORT(_|$))|_PORT_\d+_(TCP|UDP|SCTP)(_|$)|^ZOO\w*_ENV_/.test(name);
}

/**
 * Returns the image that a container was made for, which decides how its variables are read. Copied
 * compose files often have variables of several images.
 *
 * @param home the image whose directories have data, or else are a volume; null if there is none
 */
export function imageOf(variables: Variables, home: ImageKind | null): ImageKind {
  const has = (...names: readonly string[]): boolean => names.some((name) => variables.has(name));
  const rows = [...variables.keys()].flatMap((name) => VARIABLES.get(name) ?? []);
  const hasSettingOf = (images: string): boolean =>
    rows.some(
      ({ name, images: own, effect }) =>
        name !== 'ZOO_PORT' &&
        own.join() === images &&
        effect.kind !== 'harmless' &&
        (effect.kind !== 'read' || (effect.topic !== 'users' && effect.topic !== 'log level')),
    );
  if (home === 'confluent' && has('ZOOKEEPER_SERVERS')) return 'confluent';
  const servers = variables.get('ZOO_SERVERS');
  if (servers !== undefined) return SERVER_PAIR.test(servers) ? 'official' : 'bitnami';
  if (home === 'bitnami') return 'bitnami';
  if (/[;\n]/.test(variables.get('ZOOKEEPER_SERVERS') ?? '')) return 'confluent';
  const isConfluent = hasSettingOf('confluent');
  if (home === 'confluent' && isConfluent && !has('ZOO_DATA_DIR')) return 'confluent';
  if (hasSettingOf('official')) return 'official';
  // Bitnami's image does not start without one of them.
  const allowsClients = has('ALLOW_ANONYMOUS_LOGIN', 'ALLOW_EMPTY_PASSWORD', 'ZOO_ENABLE_AUTH');
  if (allowsClients && (home !== 'official' || hasSettingOf('bitnami'))) return 'bitnami';
  return isConfluent && !hasSettingOf('official,bitnami') ? 'confluent' : 'official';
}

/** Returns the words of a list in a variable. */
export function wordsOf(text: string | undefined, separator: RegExp = /\s+/): readonly string[] {
  return (text ?? '').split(separator).filter((word) => word !== '');
}

/** Whether a variable of Bitnami's image is switched on. */
export function isYes(text: string | undefined): boolean {
  return /^(yes|true|1)$/i.test(text ?? '');
}
