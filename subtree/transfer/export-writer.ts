import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../lib/as-buffer.ts';
import { toLetters } from '../../lib/text/permission-letters.ts';
import type { ACL } from '../../protocol/generated/data.ts';
import { isIdenticalAcl, isMaskedAcl } from '../tree/acls.ts';
import {
  EXPORT_FORMAT,
  EXPORT_VERSION,
  type ExportEnd,
  type ExportedNode,
  type ExportHeader,
} from './export-format.ts';
import type { SourceNode } from './export-reader.ts';

/** Matches a character that a JSON string in ASCII cannot have as it is. */
const NEEDS_ESCAPE = /[^ !#-[\]-~]/;

/** An ACL with its JSON, and whether it lacks the hash of a digest. */
type AclText = { readonly acl: readonly ACL[]; readonly json: string; readonly isMasked: boolean };

/** Returns the lines of one file in the format of export-format.ts, without their ends. */
export class ExportWriter {
  /** Number of znodes so far, and of those whose ACL lacks a hash. */
  count = 0;
  maskedCount = 0;
  /** Whether the source has shown containers and TTLs. */
  hasKinds = true;
  /** Most znodes have the ACL of the one before. */
  #aclText = toAclText([]);

  header(path: string): string {
    return asciiJson({ format: EXPORT_FORMAT, version: EXPORT_VERSION, path });
  }

  /** Returns an {@link ExportedNode}. Joining its parts is faster than `JSON.stringify`. */
  node({ path, data, acl, isEphemeral, lifetime, counters }: SourceNode): string {
    if (!isIdenticalAcl(acl, this.#aclText.acl)) this.#aclText = toAclText(acl);
    const { json, isMasked } = this.#aclText;
    this.count += 1;
    if (isMasked) this.maskedCount += 1;
    let rest = isEphemeral ? ',"ephemeral":true' : '';
    if (lifetime?.kind === 'container') rest += ',"container":true';
    if (lifetime?.kind === 'ttl') rest += `,"ttlMs":${lifetime.ttlMs}`;
    if (counters !== undefined) {
      this.hasKinds &&= lifetime !== undefined;
      const { sequence, version, aversion } = counters;
      rest += `,"counters":{"sequence":${sequence},"version":${version},"aversion":${aversion}}`;
    }
    return `{"path":${asciiJson(path)},"value":${valueJson(data)},"acl":${json}${rest}}`;
  }

  end(deniedCount: number, { isWalked }: { isWalked: boolean } = { isWalked: false }): string {
    return JSON.stringify({
      end: true,
      count: this.count,
      denied: deniedCount,
      ...(this.maskedCount > 0 && { masked: this.maskedCount }),
      ...(!this.hasKinds && { kinds: false }),
      ...(isWalked && { consistent: false }),
    } satisfies ExportEnd);
  }
}

/** Returns JSON in ASCII: PowerShell would decode other bytes by its code page in a redirect. */
function asciiJson(value: ExportHeader | ExportedNode['acl'] | string): string {
  if (typeof value === 'string' && !NEEDS_ESCAPE.test(value)) return `"${value}"`;
  return JSON.stringify(value).replace(
    /[^ -~]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function valueJson(data: Uint8Array | null): string {
  if (data === null) return 'null';
  const bytes = asBuffer(data);
  if (isUtf8(bytes)) return `{"text":${asciiJson(bytes.toString())}}`;
  return `{"base64":"${bytes.toString('base64')}"}`;
}

function toAclText(acl: readonly ACL[]): AclText {
  const entries = acl.map(({ id, perms }) => ({
    scheme: id.scheme ?? '',
    id: id.id ?? '',
    permissions: toLetters(perms),
  }));
  return { acl, json: asciiJson(entries), isMasked: isMaskedAcl(acl) };
}
