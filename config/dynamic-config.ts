import type { QuorumConfig } from '../election/membership/quorum-config.ts';
import type { ServerLine } from '../election/membership/server-line.ts';
import { int64ToHex } from '../protocol/int64.ts';
import { asAscii, withoutProperties } from './properties.ts';

/**
 * Texts of the files in which a server keeps its quorum configuration when it can be changed by
 * reconfig (QuorumPeerConfig): `zoo.cfg` names the file with the committed one,
 * `zoo.cfg.dynamic.<version>`, and `zoo.cfg.dynamic.next` contains one that is not committed.
 */

/** Returns the name of the file with a committed configuration. */
export function dynamicFileOf(configFile: string, { version }: QuorumConfig): string {
  return `${configFile}.dynamic.${int64ToHex(version)}`;
}

/** Returns the name of the file with a configuration that is proposed and not committed. */
export function nextFileOf(configFile: string): string {
  return `${configFile}.dynamic.next`;
}

/** Returns the content of `dynamicFileOf`, whose name has the version. */
export function committedText(config: QuorumConfig): string {
  return sortedLines(config)
    .filter((line) => !line.startsWith('version='))
    .join('\n');
}

/** Returns the content of `nextFileOf`. */
export function proposedText(config: QuorumConfig): string {
  return sortedLines(config).join('\n');
}

function sortedLines({ text }: QuorumConfig): readonly string[] {
  return text.split('\n').sort();
}

/**
 * Returns the text of a zoo.cfg that names `dynamicFile`, and has no server lines itself.
 *
 * deviates: Apache's server writes all remaining settings in any order, without the comments, and
 * also removes `clientPortListenBacklog`.
 *
 * @param own this server's line, whose client addresses replace the keys for them
 */
export function withDynamicFile(
  text: string,
  dynamicFile: string,
  own: ServerLine | undefined,
): string {
  const rest = withoutProperties(
    text,
    (key) =>
      isAboutMembers(key) ||
      (Boolean(own?.client) && /^clientPort(Address)?$/.test(key)) ||
      (Boolean(own?.secureClient) && /^secureClientPort(Address)?$/.test(key)),
  );
  const separator = rest === '' || /[\r\n]$/.test(rest) ? '' : '\n';
  return `${rest}${separator}dynamicConfigFile=${asAscii(dynamicFile)}\n`;
}

/** Returns whether a server removes or writes this key when it rewrites its zoo.cfg. */
export function isAboutMembers(key: string): boolean {
  return /^(server\.|group|weight|dynamicConfigFile|peerType)/.test(key);
}
