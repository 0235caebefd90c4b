/** Renders docs/reference/configuration.md from the tables of configuration keys. */
import type { ConfigKey } from '../../config/keys/key.ts';
import { CORE_KEYS } from '../../config/keys/keys-core.ts';
import { LIMIT_KEYS } from '../../config/keys/keys-limits.ts';
import { OPERATION_KEYS } from '../../config/keys/keys-operations.ts';
import { QUORUM_KEYS } from '../../config/keys/keys-quorum.ts';
import { SECURITY_KEYS } from '../../config/keys/keys-security.ts';
import { TLS_KEYS } from '../../config/keys/keys-tls.ts';
import type { ValueType } from '../../config/keys/value-types.ts';

const INTRODUCTION = `# Configuration

<!-- \`npm run docs\` generates this page from config/keys/. -->

Okapi reads Apache ZooKeeper's \`zoo.cfg\` and recognizes all [keys](#keys) of version 3.10.
[\`zoo.cfg.example\`](../../zoo.cfg.example) shows the most common ones. A minimal file is:

\`\`\`
dataDir=/var/lib/okapi
clientPort=2181
\`\`\`

\`okapi server -Dkey=value\` (or \`-Dzookeeper.key=value\`) sets a key that the file does not set.

## File format

The file uses Java properties syntax. A comment must be on its own line, quotes are part of the
value, and a backslash is an escape character, so write \`C:/zk/data\` or \`C:\\\\zk\\\\data\`.

Files are UTF-8, or UTF-16 with a byte order mark. Invalid bytes are an error, except in comments.
Apache ZooKeeper reads Latin-1, so escape non-ASCII characters in a path:
\`dataDir=/data/z\\u00fcrich\`. If a misread path would hide existing data, the server refuses to
start, and prints the line to write.

## Validation

At startup, the server reports all errors together, and exits with code 2. It also reports unknown
keys, and keys that have no effect.

An invalid value is an error if Apache ZooKeeper would also refuse to start, if the key is specific
to Okapi, or if the value would weaken a [security setting](#security-settings). Any other invalid
value causes a warning and behaves as in Apache ZooKeeper: \`skipACL=true\` leaves ACL checks
enabled, because only \`skipACL=yes\` disables them.

## Reloading

On SIGHUP, a server applies changes to the keys marked *reloadable*, and logs what needs a restart.
If the file is invalid, nothing changes; \`okapi server zoo.cfg --check\` tests that beforehand.
Before a restart, also run \`okapi doctor\`, which checks key stores and directories.

- A lower connection limit closes no connection, and a lower \`maxSessionTimeout\` applies only to
  new sessions.
- Tighter HTTP access cuts the streams and downloads that lose a right. \`http.console=false\` ends
  all logins, and a changed token ends those with the old one.
- The leader enforces quotas, so reload \`enforceQuota\` on every member.
- \`liveConfigFile\` needs no signal: the server reloads one second after that file's last change.

## JVM flags

Apache ZooKeeper takes many settings from JVM \`-D\` flags. If such a key is not set otherwise, Okapi
looks for the flag in the environment, and in \`zookeeper-env.sh\` and \`java.env\` (next to \`zoo.cfg\`
and in \`$ZOOCFGDIR\`). It applies the flag, and logs the equivalent line. It reads these variables:

- \`SERVER_JVMFLAGS\`, \`JVMFLAGS\`, \`JAVA_TOOL_OPTIONS\`, \`JDK_JAVA_OPTIONS\` and \`_JAVA_OPTIONS\`;
- if the configuration file name ends in \`.properties\`: \`KAFKA_OPTS\`, the other \`KAFKA_…_OPTS\`
  variables, and \`EXTRA_ARGS\`.

Okapi never executes these files. It evaluates assignments, including quotes, \`$NAME\` and
\`\${NAME:-default}\`, and follows \`source\`, \`@file\` and \`-XX:VMOptionsFile\`. It only warns about:

- flags that depend on a condition or a command;
- flags in other variables, such as \`JAVA_OPTS\`;
- flags in Debian's \`environment\` file, \`/etc/default/zookeeper\` or \`/etc/sysconfig/zookeeper\`;
- security settings added to \`zkEnv.sh\`, \`zkServer.sh\` or Kafka's \`zookeeper-server-start.sh\`.

## Security settings

Authentication, TLS and audit settings fail closed. The server refuses to start if:

- such a key is misspelled, or appears in a JVM flag that Okapi does not apply, and \`zoo.cfg\` does
  not set it correctly;
- Java would silently read its value as false, as in \`audit.enable=yes\`;
- \`authProvider.N\` or \`audit.impl.class\` names a class that Okapi does not implement;
- a JVM flags file exists but cannot be read.

The same rules cover the keys that restrict HTTP, such as \`http.enabled\` and \`http.tokenFile\`, and
those that restrict an open AdminServer port. A mistake causes only a warning if the key only grants
access, as \`superUser\` does, or belongs to a disabled feature, as \`sslQuorum\` does on a standalone
server.

A server without a \`zoo.cfg\` reads only security settings from the environment.
\`okapi service install\` fails if a security setting exists only there, because the service would
not inherit it.

## Keys

A key takes values of the same type as its default. Apache ZooKeeper lacks the keys marked *Okapi
only*, reads those marked *JVM flag* only from \`-D\`, and ignores the aliases in parentheses.
[Limits](limits.md) describes the behaviour at each limit.
`;

const GROUPS: readonly (readonly [heading: string, keys: readonly ConfigKey[]])[] = [
  ['Core', CORE_KEYS],
  ['Ensembles', QUORUM_KEYS],
  ['Limits', LIMIT_KEYS],
  ['Security', SECURITY_KEYS],
  ['TLS', TLS_KEYS],
  ['Operations', OPERATION_KEYS],
];

/** Returns the text of the whole page. */
export function configurationPage(): string {
  const sections = GROUPS.map(([heading, keys]) => section(heading, keys.filter(hasEffect)));
  const ignored = GROUPS.flatMap(([, keys]) => keys).filter((it) => !hasEffect(it));
  return [INTRODUCTION, ...sections, ignoredSection(ignored)].join('\n');
}

/** Preventing startup is an effect, too. */
function hasEffect({ status }: ConfigKey): boolean {
  return status.kind === 'used' || (status.kind === 'later' && status.refused !== null);
}

function section(heading: string, keys: readonly ConfigKey[]): string {
  const cellsOf = (key: ConfigKey): string =>
    `${defaultOf(key)} | ${cell(key.meaning + notes(key))}`;
  const head = '| Key | Default | Description |\n| --- | --- | --- |';
  return `### ${heading}\n\n${head}\n${rows(keys, cellsOf)}`;
}

/** Omits what a key does in Apache ZooKeeper, unless the text says what applies instead. */
function ignoredSection(keys: readonly ConfigKey[]): string {
  const remarkOf = ({ name, status, meaning }: ConfigKey): string => {
    const isFamily = /[* ]/.test(name);
    if (isFamily || /;|always/.test(meaning)) return meaning;
    return status.kind === 'later' ? 'not implemented' : 'does not apply to Okapi';
  };
  const intro = '### Ignored keys\n\nThese keys are accepted, but have no effect.';
  return `${intro}\n\n| Key | Remark |\n| --- | --- |\n${rows(keys, (key) => cell(remarkOf(key)))}`;
}

/** Returns one row for all keys whose other cells are equal. */
function rows(keys: readonly ConfigKey[], cellsOf: (key: ConfigKey) => string): string {
  const lines = [...new Set(keys.map(cellsOf))].map((cells) => {
    const names = keys.filter((it) => cellsOf(it) === cells).map(name);
    return `| ${names.join(', ')} | ${cells} |\n`;
  });
  return lines.join('');
}

function name({ name, aliases = [] }: ConfigKey): string {
  return `\`${name}\`${aliases.map((alias) => ` (\`${alias}\`)`).join('')}`;
}

/** Returns what a reader cannot infer from the default. */
function rangeOf(type: ValueType): string {
  switch (type.kind) {
    case 'integer':
      return bounds(type.floor ?? type.min, type.max);
    case 'decimal':
      return bounds(type.min, type.max);
    case 'choice':
      return type.values.map((value) => (value === '' ? 'empty' : value)).join(', ');
    case 'boolean':
    case 'yesNo':
    case 'text':
      return '';
  }
}

/** Omits the bounds of a 32-bit integer. */
function bounds(min: number, max: number): string {
  const hasMin = min > -0x8000_0000;
  if (min === max) return '';
  if (max >= 0x7fff_ffff) return hasMin ? `minimum ${min}` : '';
  return hasMin ? `${min}–${max}` : `maximum ${max}`;
}

function defaultOf(key: ConfigKey): string {
  const { type } = key;
  if (type.kind === 'integer' && type.hasAuto === true) return 'auto';
  if (type.default === null || type.default === '') return '';
  if (type.kind === 'yesNo') return type.default ? 'yes' : 'no';
  return String(type.default);
}

function notes(key: ConfigKey): string {
  const all = [
    rangeOf(key.type),
    key.reloads && 'reloadable',
    key.own && 'Okapi only',
    key.jvmOnly && 'JVM flag',
    key.status.kind === 'later' && 'not implemented: a startup error',
  ].filter(Boolean);
  return all.length === 0 ? '' : ` *(${all.join('; ')})*`;
}

function cell(text: string): string {
  return text.replaceAll('|', '\\|');
}
