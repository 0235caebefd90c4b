/** Validates the bodies of the routes that change the tree. */

import { DIGEST_REMEDY, lacksHash } from '../../lib/text/digest-form.ts';
import { CreateMode } from '../../protocol/create-mode.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { isSpecialPath } from '../../protocol/path.ts';
import { Permission } from '../../protocol/permission.ts';
import type { Zxid } from '../../protocol/zxid.ts';
import { MAX_TTL_MS } from '../../storage/txn/ephemeral-type.ts';
import { ApiError } from '../api/api-error.ts';
import { fromHex } from '../api/api-json.ts';
import { checkedPath } from '../api/api-query.ts';
import { isMaskedAcl } from '../tree/acls.ts';
import type { WriteOp } from '../tree/tree-port.ts';

/** A valid `ApiEdit`. */
export type Edit =
  | (Omit<Extract<WriteOp, { kind: 'create' }>, 'acl'> & {
      /** Null for that of the parent. */
      readonly acl: readonly ACL[] | null;
      readonly createsParents: boolean;
    })
  | (Seen & { readonly kind: 'setData'; readonly data: Buffer | null })
  | (Seen & { readonly kind: 'delete'; readonly isRecursive: boolean; readonly maxCount: number })
  | (Seen & {
      readonly kind: 'setAcl';
      readonly acl: readonly ACL[];
      readonly isRecursive: boolean;
    });

type Seen = { readonly path: string; readonly version: number; readonly czxid: Zxid | null };

const MAX_EDITS = 10_000;
const MAX_INT = 0x7fff_ffff;

const FIELDS_OF: ReadonlyMap<unknown, readonly string[]> = new Map([
  ['create', ['data', 'acl', 'mode', 'ttlMs', 'sequential', 'parents']],
  ['set', ['version', 'czxid', 'data']],
  ['delete', ['version', 'czxid', 'recursive', 'count']],
  ['acl', ['version', 'czxid', 'acl', 'recursive']],
]);

/** Returns the changes in the body of `POST changes`. @throws ApiError */
export function parseEdits(body: unknown): Edit[] {
  const changes = new JsonFields(body, '', ['changes']).list('changes');
  if (changes.length > MAX_EDITS) {
    throw new ApiError('TOO_LARGE', `there are over ${MAX_EDITS} changes`, 'send them in parts');
  }
  const edits = changes.map((change, index) => parseEdit(change, `changes[${index}]`));
  if (edits.length === 1 || edits.every(({ kind }) => kind !== 'setAcl')) return edits;
  throw new ApiError('BAD_REQUEST', 'a multi cannot set an ACL', 'send that change alone');
}

function parseEdit(change: unknown, place: string): Edit {
  const op = (change as { readonly op?: unknown } | null)?.op;
  const names = FIELDS_OF.get(op);
  if (names === undefined) {
    const remedy = 'write create, set, delete or acl';
    throw new ApiError('BAD_REQUEST', `the field ${place}.op has a wrong value`, remedy);
  }
  const fields = new JsonFields(change, place, ['op', 'path', ...names]);
  if (op === 'create') return parseCreate(fields);
  const seen = {
    path: fields.path('path'),
    version: fields.integer('version', -MAX_INT - 1, MAX_INT),
    czxid: fields.has('czxid') ? fromHex(fields.text('czxid')) : null,
  };
  if (op === 'set') return { kind: 'setData', ...seen, data: fields.data('data') };
  const isRecursive = fields.flag('recursive', false);
  if (op === 'acl') return { kind: 'setAcl', ...seen, acl: fields.acl('acl'), isRecursive };
  if (isSpecialPath(seen.path)) {
    throw new ApiError('BAD_REQUEST', `cannot delete ${seen.path}: it belongs to the server`);
  }
  const maxCount = fields.has('count') ? fields.integer('count', 1, MAX_INT) : MAX_INT;
  return { kind: 'delete', ...seen, isRecursive, maxCount };
}

function parseCreate(fields: JsonFields): Edit {
  const isSequential = fields.flag('sequential', false);
  const lifetime = fields.choice('mode', ['persistent', 'container', 'ttl']);
  if (lifetime === 'container' && isSequential) {
    throw fields.invalid('sequential', 'a container cannot be sequential');
  }
  if (lifetime !== 'ttl' && fields.has('ttlMs')) throw fields.invalid('ttlMs', 'add the mode ttl');
  const modes = {
    persistent: isSequential ? CreateMode.PERSISTENT_SEQUENTIAL : CreateMode.PERSISTENT,
    container: CreateMode.CONTAINER,
    ttl: isSequential ? CreateMode.PERSISTENT_SEQUENTIAL_WITH_TTL : CreateMode.PERSISTENT_WITH_TTL,
  };
  return {
    kind: 'create',
    path: fields.path('path', isSequential ? '0' : ''),
    data: fields.has('data') ? fields.data('data') : Buffer.alloc(0),
    acl: fields.has('acl') ? fields.acl('acl') : null,
    mode: modes[lifetime],
    ...(lifetime === 'ttl' ? { ttlMs: fields.integer('ttlMs', 1, MAX_TTL_MS) } : {}),
    createsParents: fields.flag('parents', false),
  };
}

/** An object of a body. Methods throw ApiError BAD_REQUEST, which names the field. */
export class JsonFields {
  readonly #values: Readonly<Record<string, unknown>>;
  readonly #prefix: string;

  /**
   * A misspelt field is an error: without `czxid`, a change would be less safe than intended.
   *
   * @param place as in `changes[0]`; empty for the body itself
   */
  constructor(value: unknown, place: string, known: readonly string[]) {
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    if (!isObject || Object.keys(value).some((name) => !known.includes(name))) {
      const why = isObject ? 'has an unknown field' : 'is not an object';
      const remedy = `its fields are ${known.join(', ')}`;
      throw new ApiError('BAD_REQUEST', `${place || 'the body'} ${why}`, remedy);
    }
    this.#values = value as Record<string, unknown>;
    this.#prefix = place && `${place}.`;
  }

  has(name: string): boolean {
    return this.#values[name] !== undefined;
  }

  invalid(name: string, remedy: string): ApiError {
    const why = this.has(name) ? 'has a wrong value' : 'is missing';
    return new ApiError('BAD_REQUEST', `the field ${this.#prefix}${name} ${why}`, remedy);
  }

  text(name: string): string {
    const value = this.#values[name];
    // UTF-8 cannot store half of a surrogate pair.
    if (typeof value === 'string' && !/\p{Surrogate}/u.test(value)) return value;
    throw this.invalid(name, 'write a string of whole Unicode characters');
  }

  /** @param suffix what the server will append */
  path(name: string, suffix: string = ''): string {
    return checkedPath(this.text(name), suffix);
  }

  integer(name: string, min: number, max: number): number {
    const value = this.#values[name];
    if (typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max)
      return value;
    const seen = 'write the version that you have read, or -1 for any';
    throw this.invalid(name, name === 'version' ? seen : `write a number from ${min} to ${max}`);
  }

  flag(name: string, otherwise: boolean): boolean {
    const value = this.has(name) ? this.#values[name] : otherwise;
    if (typeof value === 'boolean') return value;
    throw this.invalid(name, 'write true or false');
  }

  /** The first of `words` is the default. */
  choice<const Word extends string>(name: string, words: readonly Word[]): Word {
    const word = this.has(name) ? words.find((it) => it === this.#values[name]) : words[0];
    if (word !== undefined) return word;
    throw this.invalid(name, `write one of ${words.join(', ')}`);
  }

  list(name: string): readonly unknown[] {
    const value = this.#values[name];
    if (Array.isArray(value) && value.length > 0) return value;
    throw this.invalid(name, 'write a list with at least one entry');
  }

  data(name: string): Buffer | null {
    if (this.#values[name] === null) return null;
    const remedy = 'write null, {"text": …} or {"base64": …}';
    if (!this.has(name)) throw this.invalid(name, remedy);
    const data = new JsonFields(this.#values[name], this.#prefix + name, ['text', 'base64']);
    if (data.has('text') === data.has('base64')) throw this.invalid(name, remedy);
    if (data.has('text')) return Buffer.from(data.text('text'));
    const base64 = data.text('base64');
    const bytes = Buffer.from(base64, 'base64');
    // Node.js skips invalid characters.
    if (bytes.toString('base64') === base64) return bytes;
    throw data.invalid('base64', 'write base64 with padding, and without line ends');
  }

  acl(name: string): ACL[] {
    return this.list(name).map((value, index) => {
      const place = `${this.#prefix}${name}[${index}]`;
      const fields = new JsonFields(value, place, ['scheme', 'id', 'perms', 'isMasked']);
      const id = { scheme: fields.text('scheme'), id: fields.text('id') };
      const entry = { perms: fields.integer('perms', 0, Permission.ALL), id };
      if (fields.flag('isMasked', false) || isMaskedAcl([entry])) {
        const problem = `entry ${index + 1} of the ACL has a masked hash, which no password matches`;
        const remedy = 'read the ACL as a user with the ADMIN permission, or leave the entry out';
        throw new ApiError('BAD_REQUEST', problem, remedy);
      }
      // The mark of an interim ACL grants nothing, and has no hash.
      if (entry.perms === 0 || !lacksHash(id)) return entry;
      const problem = `entry ${index + 1} of the ACL matches no login: digest takes the hash of a password, not the password`;
      throw new ApiError('BAD_REQUEST', problem, DIGEST_REMEDY);
    });
  }
}
