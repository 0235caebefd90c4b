import { readFile } from 'node:fs/promises';
import {
  configFromArguments,
  type ParsedConfig,
  parseConfig,
  quickStartConfig,
  type SystemProperties,
  warningsOfMember,
  withMyid,
} from '../../../../config/config.ts';
import { unreadableConfig } from '../../../../config/config-error.ts';
import { loadConfig, protectionsOfEnvironment } from '../../../../config/load-config.ts';
import { withSaslUsers } from '../../../../config/sasl/sasl-users.ts';
import { decodeText } from '../../../../lib/decode-text.ts';
import { readTokenFile } from '../../../../server/io/http/token-file.ts';
import { readTextFile } from '../../../../server/io/text-file.ts';
import { TOKEN_FORM } from '../../../../server/ops/http/token.ts';
import { FileDisk } from '../../../../storage/io/file-disk.ts';
import type { ConfigSource } from '../server-arguments.ts';

const ENVIRONMENT = {
  readText: readTextFile,
  environmentVariable: (name: string) => process.env[name],
};

/**
 * Reads the configuration of a server, with `myid`.
 *
 * @throws ConfigError
 */
export async function readServerConfig(
  source: ConfigSource,
  systemProperties: SystemProperties,
): Promise<ParsedConfig> {
  const files = { readText: readTextFile, disk: new FileDisk() };
  const parsed = await withSaslUsers(await readConfig(source, systemProperties), files);
  const { dataDir } = parsed.config;
  const myid = await readTextFile(`${dataDir}/myid`);
  const config = withMyid(parsed.config, myid);
  return { ...parsed, config, warnings: [...parsed.warnings, ...warningsOfMember(config, myid)] };
}

/**
 * As `readServerConfig`, with the one check of a start that concerns a key that reloads.
 *
 * @throws ConfigError
 */
export async function readReloadedConfig(
  source: ConfigSource,
  systemProperties: SystemProperties,
): Promise<ParsedConfig> {
  const parsed = await readServerConfig(source, systemProperties);
  const file = parsed.config.http?.tokenFile ?? null;
  const facts = file === null ? null : readTokenFile(file);
  if (facts === null || 'token' in facts) return parsed;
  const remedy = `give the server's user a readable file with one line, ${TOKEN_FORM}`;
  throw unreadableConfig(file!, `cannot use http.tokenFile=${file}: ${facts.problem}; ${remedy}`);
}

async function readConfig(
  source: ConfigSource,
  systemProperties: SystemProperties,
): Promise<ParsedConfig> {
  if (source.kind === 'file') {
    const file = source.path;
    const text = await readFile(file)
      .then(decodeText)
      .catch(({ message }: Error) => {
        const remedy = 'name an existing zoo.cfg, or omit it';
        throw unreadableConfig(file, `cannot read ${file}: ${message}; ${remedy}`);
      });
    const ports = { disk: new FileDisk(), ...ENVIRONMENT };
    return loadConfig({ file, text, systemProperties }, ports, parseConfig);
  }
  const protections = await protectionsOfEnvironment(ENVIRONMENT);
  return source.kind === 'arguments'
    ? configFromArguments(source.arguments, systemProperties, protections)
    : quickStartConfig(systemProperties, protections);
}
