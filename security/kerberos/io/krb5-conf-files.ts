import { readdir, readFile } from 'node:fs/promises';
import { decodeText } from '../../../lib/decode-text.ts';
import { nullIfMissing } from '../../../lib/error-code.ts';
import type { Krb5ConfFiles } from '../krb5-conf.ts';

/** The files of this machine, for `readKrb5Conf`. */
export const KRB5_CONF_FILES: Krb5ConfFiles = {
  readText: (path) => readFile(path).then((bytes) => decodeText(bytes), nullIfMissing),
  list: (directory) =>
    readdir(directory, { withFileTypes: true }).then(
      (entries) => entries.filter((entry) => !entry.isDirectory()).map(({ name }) => name),
      nullIfMissing,
    ),
};
