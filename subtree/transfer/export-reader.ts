import type { Line } from '../../lib/decode-text.ts';
import { isObject, parseShaped } from '../../lib/json-shape.ts';
import { hasTooManyValues, MAX_JSON_VALUES } from '../../lib/json-values.ts';
import { fromLetters } from '../../lib/text/permission-letters.ts';
import { TextSet } from '../../lib/text-map.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import type { NodeLifetime } from '../../protocol/lifetimes.ts';
import { parentPath, validatePath } from '../../protocol/path.ts';
import { MAX_TTL_MS } from '../../storage/txn/ephemeral-type.ts';
import { type Counters, MAX_SEQUENCE } from '../tree/counters.ts';
import { EXPORT_FORMAT, EXPORT_VERSION } from './export-format.ts';
import { ExportError, lineError } from './export-lines.ts';

/** A znode of a file or of an ensemble, with its path there. */
export type SourceNode = {
  readonly path: string;
  readonly data: Buffer | null;
  readonly acl: readonly ACL[];
  readonly isEphemeral: boolean;
  /** Each is absent if the source does not tell it. */
  readonly lifetime?: NodeLifetime | undefined;
  readonly counters?: Counters | undefined;
};

/** What the first and the last line of an export say. */
export type ExportSummary = {
  readonly path: string;
  readonly deniedCount: number;
  readonly hasKinds: boolean;
  readonly isWalked: boolean;
};

type Fields = Readonly<Record<string, unknown>>;

/** What is wrong with the present line. */
class LineProblem extends Error {
  readonly remedy: string;

  constructor(reason: string, remedy = 'correct the line, or export the znodes again') {
    super(reason);
    this.remedy = remedy;
  }
}

/**
 * Yields the znodes of a file in the format of export-format.ts, and validates each line. The file
 * is whole only if the generator returns. Holds the names of the children of the present ancestors.
 *
 * @param name of the file, for messages
 * @throws ExportError with line and cause
 */
export async function* readExport(
  lines: AsyncIterable<Line>,
  name: string,
): AsyncGenerator<SourceNode, ExportSummary> {
  let order: NodeOrder | null = null;
  let deniedCount: number | null = null;
  let hasKinds = true;
  let isWalked = false;
  let count = 0;
  let lastNumber = 0;
  for await (const { number, text } of lines) {
    lastNumber = number;
    let node: SourceNode | null = null;
    try {
      if (deniedCount !== null) {
        throw new LineProblem(
          'text follows the last line of the export',
          'import one export at a time',
        );
      }
      const fields = parseFields(text, { isFirst: order === null });
      if (order === null) order = new NodeOrder(readHeader(fields));
      else if (fields['end'] === true) {
        deniedCount = readEnd(fields, count);
        hasKinds = fields['kinds'] !== false;
        isWalked = fields['consistent'] === false;
      } else {
        node = readNode(fields);
        order.add(node);
        count++;
      }
    } catch (error) {
      throw error instanceof LineProblem
        ? lineError(name, number, error.message, error.remedy)
        : error;
    }
    if (node !== null) yield node;
  }
  if (order === null)
    throw new ExportError(`${name}: the file is empty`, 'name a file written by okapi export');
  if (deniedCount === null) {
    throw lineError(
      name,
      lastNumber,
      'the file is cut off after this line: the line with "end" is missing',
      'copy or export it again',
    );
  }
  return { path: order.top, deniedCount, hasKinds, isWalked };
}

/** Returns the path that a znode of the subtree `from` has in the subtree `to`. */
export function movedPath(path: string, { from, to }: { from: string; to: string }): string {
  if (path === from) return to;
  return (to === '/' ? '' : to) + path.slice(from === '/' ? 0 : from.length);
}

/** Checks that each znode occurs once, and within the lines of its parent's subtree. */
class NodeOrder {
  readonly top: string;
  readonly #ancestors: { path: string; isEphemeral: boolean; names: TextSet | null }[] = [];

  constructor(top: string) {
    this.top = top;
  }

  add({ path, isEphemeral }: SourceNode): void {
    const fail = (why: string): LineProblem => new LineProblem(`${path} ${why}`);
    const ancestors = this.#ancestors;
    if (ancestors.length === 0) {
      if (path !== this.top) throw fail(`is not ${this.top}, which the first line names`);
    } else {
      if (path === this.top) throw fail('occurs twice');
      const wanted = parentPath(path);
      while (ancestors.length > 0 && ancestors.at(-1)!.path !== wanted) ancestors.pop();
      const parent = ancestors.at(-1);
      if (parent === undefined)
        throw fail('does not follow its parent or the subtree of a sibling');
      if (parent.isEphemeral) throw fail('has an ephemeral parent');
      parent.names ??= new TextSet();
      const name = path.slice(path.lastIndexOf('/') + 1);
      if (parent.names.has(name)) throw fail('occurs twice');
      parent.names.add(name);
    }
    ancestors.push({ path, isEphemeral, names: null });
  }
}

function parseFields(text: string, { isFirst }: { readonly isFirst: boolean }): Fields {
  if (hasTooManyValues(text)) {
    if (isFirst) return {};
    throw new LineProblem(
      `the line has more than ${MAX_JSON_VALUES} values`,
      'shorten its ACL, or remove it',
    );
  }
  // The message of the parser is dropped: it would quote data, which can be secret.
  const fields = parseShaped(text, isObject);
  if (fields !== null) return fields;
  if (isFirst) return {};
  const why =
    text.startsWith('{') && !text.endsWith('}') ? 'is cut off' : 'is not an object in JSON';
  throw new LineProblem(`the line ${why}`);
}

function readHeader({ format, version, path }: Fields): string {
  if (format !== EXPORT_FORMAT) {
    throw new LineProblem(
      `the line is not the header of an export, {"format":"${EXPORT_FORMAT}",…}`,
      'name a file written by okapi export, with one object on each line',
    );
  }
  if (version === EXPORT_VERSION) return readPath(path);
  if (typeof version === 'number' && version > EXPORT_VERSION) {
    const reason = `the format has version ${version}, and this okapi reads version ${EXPORT_VERSION}`;
    throw new LineProblem(reason, 'use a newer okapi');
  }
  throw new LineProblem(`"version" is not ${EXPORT_VERSION}`);
}

/** Returns the number of denied znodes. */
function readEnd({ count, denied = 0 }: Fields, foundCount: number): number {
  if (typeof count !== 'number' || typeof denied !== 'number') {
    throw new LineProblem('"count" or "denied" is not a number');
  }
  if (count === foundCount) return denied;
  throw new LineProblem(
    `"count" is ${count}, but the file has ${foundCount} ${foundCount === 1 ? 'znode' : 'znodes'}`,
    'if you have added or removed lines, correct "count"; otherwise export the znodes again',
  );
}

function readNode(fields: Fields): SourceNode {
  const { path, value, acl, ephemeral = false, counters } = fields;
  const lifetime = readLifetime(fields);
  const valid = readPath(path);
  if (typeof ephemeral !== 'boolean') throw new LineProblem('"ephemeral" is not true or false');
  if (!Array.isArray(acl) || acl.length === 0) {
    throw new LineProblem('"acl" is not a list with at least one entry');
  }
  return {
    path: valid,
    data: readValue(value),
    acl: acl.map(readAclEntry),
    isEphemeral: ephemeral,
    ...(lifetime && { lifetime }),
    ...(counters !== undefined && { counters: readCounters(counters) }),
  };
}

/** Returns null for a line without a mark, which an export of Apache's server never has. */
function readLifetime({ container = false, ttlMs }: Fields): NodeLifetime | null {
  if (typeof container !== 'boolean') throw new LineProblem('"container" is not true or false');
  if (ttlMs === undefined) return container ? { kind: 'container' } : null;
  if (container) throw new LineProblem('a container cannot have "ttlMs"');
  return { kind: 'ttl', ttlMs: readInteger(ttlMs, '"ttlMs"', [1, MAX_TTL_MS]) };
}

function readCounters(counters: unknown): Counters {
  const fields = isObject(counters) ? counters : {};
  const read = (name: keyof Counters, min: number): number =>
    readInteger(fields[name], `"${name}" of "counters"`, [min, MAX_SEQUENCE]);
  // Versions wrap.
  const lowest = -MAX_SEQUENCE - 1;
  return {
    sequence: read('sequence', 0),
    version: read('version', lowest),
    aversion: read('aversion', lowest),
  };
}

function readInteger(value: unknown, name: string, [min, max]: readonly [number, number]): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max)
    return value;
  throw new LineProblem(`${name} is not a whole number from ${min} to ${max}`);
}

function readPath(path: unknown): string {
  const problem = validatePath(typeof path === 'string' ? path : null);
  if (problem !== null) throw new LineProblem(`"path" is invalid: ${problem}`);
  return path as string;
}

function readValue(value: unknown): Buffer | null {
  if (value === null) return null;
  const { text, base64 }: Fields = isObject(value) ? value : {};
  if (typeof text === 'string' && base64 === undefined) {
    if (!/\p{Surrogate}/u.test(text)) return Buffer.from(text);
    throw new LineProblem('"text" has half of a surrogate pair, which UTF-8 cannot store');
  }
  if (typeof base64 !== 'string' || text !== undefined) {
    throw new LineProblem('"value" is not null, {"text":"…"} or {"base64":"…"}');
  }
  const bytes = Buffer.from(base64, 'base64');
  // Node.js skips invalid characters.
  if (bytes.toString('base64') === base64) return bytes;
  throw new LineProblem('"base64" is not valid base64');
}

function readAclEntry(entry: unknown, index: number): ACL {
  const { scheme, id, permissions }: Fields = isObject(entry) ? entry : {};
  const fail = (why: string): LineProblem => new LineProblem(`entry ${index + 1} of "acl" ${why}`);
  if (typeof scheme !== 'string' || scheme === '' || typeof id !== 'string') {
    throw fail('lacks "scheme" or "id"');
  }
  if (typeof permissions !== 'string' || !/^[cdrwa]*$/.test(permissions)) {
    throw fail('needs "permissions" with letters of cdrwa');
  }
  if (scheme === 'world' && id !== 'anyone') throw fail('needs the id anyone for the scheme world');
  if (scheme === 'digest' && !id.includes(':')) throw fail('needs user:hash for the scheme digest');
  return { perms: fromLetters(permissions), id: { scheme, id } };
}
