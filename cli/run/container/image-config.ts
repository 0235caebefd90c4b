import { findKey, KEY_NAMES, type KeyName } from '../../../config/keys/keys.ts';
import { isYes, VariableError, type Variables, wordsOf } from './image-variables.ts';
import {
  EXTRA_LINES,
  type ImageKind,
  KEY_PREFIX,
  NUMBERED_PROVIDER,
  VARIABLES,
} from './variable-table.ts';
import { ZooCfg, type ZooCfgLine } from './zoo-cfg.ts';

const DEFAULT_SERVER = 'server.1=localhost:2888:3888;2181';

/**
 * Value of `ZOO_ADMINSERVER_ENABLED` for the default of a server: no port 8080, and the commands of
 * the AdminServer on the client ports. `false` removes them there, too.
 */
const ON_CLIENT_PORT = 'client-port';

/**
 * Values of `ZOO_CFG_electionAlg` that set nothing. An image that would ignore the named key refuses
 * them, so a chart fails with it instead of losing settings.
 */
const IMAGE_MARK = /^needs-an-image-with-(declaredSize|liveConfigFile)$/;

/**
 * Returns the zoo.cfg that an image writes for these variables.
 *
 * @param paths lines with the directories and files of the container
 * @throws VariableError
 */
export function imageConfig(
  image: ImageKind,
  variables: Variables,
  paths: readonly ZooCfgLine[],
): ZooCfg {
  const servers = serverLinesOf(image, variables);
  const lines = [...paths, ...tableLinesOf(image, variables), ...servers];
  const config = new ZooCfg();
  // The official image has ignored ZOO_PORT since server lines have had a client port.
  const hasPorts = image === 'official' && servers.some(({ value }) => value.includes(';'));
  for (const { key, value, variable } of [...lines, ...freeLinesOf(variables)]) {
    if (!hasPorts || variable !== 'ZOO_PORT') config.set(key, value, variable);
  }
  const hasPort = config.lines.some(({ key }) => /^(secureC|c)lientPort$/.test(key));
  if (image !== 'bitnami' && !hasPorts && !hasPort) config.set('clientPort', '2181', null);
  if (image === 'bitnami' || (image === 'official' && !variables.has('ZOO_SERVERS'))) {
    unpublish(config, servers);
  }
  // The defaults of an image are not an operator's settings, which would switch the history off.
  const isChosen = ({ key, variable }: ZooCfgLine): boolean =>
    /^(zookeeper\.)?(autopurge\.|history\.retainHours$)/.test(key) && variables.has(variable ?? '');
  if (!config.lines.some(isChosen)) config.set('history.retainHours', '24', null);
  return config;
}

/**
 * Moves the client port out of the server lines to which the image has added it, unless clients
 * must follow a reconfig. A standalone server publishes no lines.
 *
 * deviates: with the other images, Curator leaves a published port for the containers' own names.
 */
function unpublish(config: ZooCfg, servers: readonly ZooCfgLine[]): void {
  const values = new Map(config.lines.map(({ key, value }) => [key, value]));
  const is = (key: KeyName, value: string): boolean => values.get(key)?.toLowerCase() === value;
  const hasOwnLines = [...values].some(
    ([key, value]) => key.startsWith('server.') && !servers.some((it) => it.value === value),
  );
  const isStandalone = servers.length < 2 && !is('standaloneEnabled', 'false');
  if (hasOwnLines || isStandalone || is('reconfigEnabled', 'true')) return;
  for (const { key, value, variable } of servers) {
    const [line = '', port = ''] = value.split(';');
    config.set(key, line, variable);
    if (!values.has('clientPort')) config.set('clientPort', port, null);
  }
}

/** Returns the lines that the table of variables has for an image, with its defaults. */
export function tableLinesOf(image: ImageKind, variables: Variables): readonly ZooCfgLine[] {
  const lines: ZooCfgLine[] = [];
  for (const { name, images, effect } of VARIABLES.values()) {
    if (!images.includes(image)) continue;
    const given = variables.get(name);
    if (effect.kind === 'feature' && isYes(given)) {
      for (const [key, value] of Object.entries(effect.keys)) {
        lines.push({ key, value, variable: name });
      }
    }
    if (effect.kind !== 'key') continue;
    const { key, defaults, isSwitch, needs } = effect;
    const value = given ?? defaults?.[image];
    if (value === undefined || (needs !== undefined && !isYes(variables.get(needs)))) continue;
    if (name === 'ZOO_ADMINSERVER_ENABLED' && value === ON_CLIENT_PORT) continue;
    const variable = given === undefined ? (needs ?? name) : name;
    lines.push({ key, value: isSwitch ? `${isYes(value)}` : value, variable });
  }
  return lines;
}

/**
 * Returns the lines of ZOO_CFG_EXTRA and of variables such as ZOO_CFG_jute_maxbuffer and
 * ZOOKEEPER_AUTH_PROVIDER_1, which count for every image.
 *
 * @throws VariableError
 */
export function freeLinesOf(variables: Variables): readonly ZooCfgLine[] {
  const lines = [...linesOfWords(EXTRA_LINES, variables.get(EXTRA_LINES) ?? '')];
  for (const [variable, value] of variables) {
    const number = NUMBERED_PROVIDER.exec(variable)?.[1];
    // authProvider.1 would replace the provider that a flag or another variable has under that key.
    if (number !== undefined) lines.push({ key: `authProvider.env${number}`, value, variable });
    if (!variable.startsWith(KEY_PREFIX) || variable === EXTRA_LINES) continue;
    if (IMAGE_MARK.test(value)) continue;
    lines.push({ key: keyOfVariable(variable), value, variable });
  }
  return lines;
}

/**
 * Returns the key that ZOO_CFG_<key> sets. Shells allow only `_` in a name, so that it stands for
 * `.`, `-` or itself, whichever a known key has there.
 */
function keyOfVariable(variable: string): string {
  const dotted = (name: string): string => name.replace(/[-_]/g, '.');
  const written = variable.slice(KEY_PREFIX.length);
  const [, prefix = '', name = ''] = /^(zookeeper\.)?(.*)$/s.exec(dotted(written)) ?? [];
  const known = KEY_NAMES.find((it) => dotted(it) === name);
  return known === undefined ? written.replaceAll('_', '.') : prefix + known;
}

function serverLinesOf(image: ImageKind, variables: Variables): readonly ZooCfgLine[] {
  switch (image) {
    case 'official':
      if (/^["']/.test(variables.get('ZOO_SERVERS') ?? '')) {
        throw new VariableError(
          'ZOO_SERVERS is not accepted: quotes are a part of the value, as in a list of a compose file; remove them',
        );
      }
      return linesOfWords('ZOO_SERVERS', variables.get('ZOO_SERVERS') ?? DEFAULT_SERVER);
    case 'bitnami':
      return bitnamiServers(variables);
    case 'confluent':
      return ['server', 'group', 'weight'].flatMap((family) => {
        const variable = `ZOOKEEPER_${family.toUpperCase()}S`;
        const values = wordsOf(variables.get(variable)?.trim(), /\s*[;\n]\s*/);
        return values.map((value, at) => ({ key: `${family}.${at + 1}`, value, variable }));
      });
  }
}

/**
 * Reads `key=value` pairs, which white space separates, and comments. The official image writes
 * each word on a line of its own, so there a `#` disables one word, not the rest of its line.
 */
function linesOfWords(variable: string, text: string): readonly ZooCfgLine[] {
  const pairs: ZooCfgLine[] = [];
  const lines = text.split('\n');
  for (const [index, line] of lines.entries()) {
    let [hasMark, isComment] = [false, false];
    for (const [at, word] of wordsOf(line).entries()) {
      // The word can be a part of a password, so messages have only its place.
      const place = `${variable}: word ${at + 1}${lines.length > 1 ? ` of line ${index + 1}` : ''}`;
      const [, key, value = ''] = /^([^=]+)=(.*)$/.exec(word) ?? [];
      hasMark ||= word.startsWith('#');
      if (key === undefined) {
        isComment = hasMark;
        if (isComment) continue;
        const example = variable === EXTRA_LINES ? 'snapCount=50000' : DEFAULT_SERVER;
        throw new VariableError(
          `${place} is not key=value; write it as in ${example}, without spaces`,
        );
      }
      if (isComment && findKey(key.replace(/^zookeeper\./, '')) !== undefined) {
        throw new VariableError(
          `${place} sets ${key} inside a comment, where the official image applies it; move it to a line of its own, or disable it as #${key}=…`,
        );
      }
      if (!isComment && !key.startsWith('#')) pairs.push({ key, value, variable });
    }
  }
  return pairs;
}

/** Returns the server lines. A single server is standalone, as in Bitnami's image. */
function bitnamiServers(variables: Variables): readonly ZooCfgLine[] {
  const variable = 'ZOO_SERVERS';
  const servers = wordsOf(variables.get(variable), /[;,\s]+/);
  const clientPort = variables.get('ZOO_PORT_NUMBER') ?? '2181';
  const haveIds = servers.some((server) => server.includes('::'));
  const lines = servers.map((server, at) => {
    const [, address, id] =
      /^(\S+:\d+:\d+(?::observer|:participant)?)(?:::(\d+))?$/.exec(server) ?? [];
    if (address === undefined || haveIds !== (id !== undefined)) {
      const example = haveIds ? 'zk1:2888:3888::1' : 'zk1:2888:3888';
      throw new VariableError(`${variable}: ${server} is not accepted; write it as ${example}`);
    }
    return { key: `server.${id ?? at + 1}`, value: `${address};${clientPort}`, variable };
  });
  return lines.length < 2 ? [] : lines;
}
