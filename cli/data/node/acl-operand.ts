import { DIGEST_REMEDY, lacksHash } from '../../../lib/text/digest-form.ts';
import { fromLetters } from '../../../lib/text/permission-letters.ts';
import type { ACL } from '../../../protocol/generated/data.ts';
import { InvocationError } from '../../command/exit.ts';

/** Describes what `parseAcl` reads. */
export const ACL_FORM =
  'as in x509:CN=app:cdrwa,world:anyone:r; auth gives all permissions to your identities';

/**
 * Reads an ACL in the format of zkCli: entries `scheme:id:permissions`, separated by commas. An id
 * can contain colons and commas. `auth` stands for `auth::cdrwa`.
 *
 * @throws InvocationError
 */
export function parseAcl(text: string): readonly ACL[] {
  const acl: ACL[] = [];
  // The subject of a certificate has commas, which a name and an equals sign follow.
  for (const entry of text.split(/,(?! *[\w.]+=)/)) {
    const full = entry.trim() === 'auth' ? 'auth::cdrwa' : entry.trim();
    const [, scheme, id, letters] = /^([\w-]+):(.*):([cdrwa]+)$/s.exec(full) ?? [];
    if (scheme === undefined || id === undefined || letters === undefined) {
      throw new InvocationError(
        `entry ${acl.length + 1} of the ACL is not scheme:id:permissions; write it ${ACL_FORM}`,
      );
    }
    if (lacksHash({ scheme, id })) {
      // The id is not repeated, since it probably has a password.
      throw new InvocationError(
        `entry ${acl.length + 1} of the ACL matches no login: digest takes the hash of a password, not the password; ${DIGEST_REMEDY}`,
      );
    }
    acl.push({ perms: fromLetters(letters), id: { scheme, id } });
  }
  return acl;
}
