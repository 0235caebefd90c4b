import { VariableError, type Variables } from './image-variables.ts';
import { IMAGES, type ImageKind } from './variable-table.ts';

/** The directories of snapshots and of transaction logs. They can be the same. */
export type DataLayout = { readonly dataDir: string; readonly dataLogDir: string };

/** An existing directory, and what its `version-2` contains. */
export type DirectoryFacts = {
  /** Equal for two paths of one directory, as when a volume is mounted twice. */
  readonly identity: string;
  /** Whether it has snapshots or a checkpoint. */
  readonly hasSnapshots: boolean;
  readonly hasLogs: boolean;
  readonly hasMembers: boolean;
};

/** The directories of a container. */
export type Volumes = {
  /** Directory that stands for `/`; empty for `/` itself. */
  readonly root: string;
  /** Those of `inspectedDirectories` and of zoo.cfg that exist, by path. */
  readonly directories: ReadonlyMap<string, DirectoryFacts>;
};

/** Okapi's image lacks these directories, so only a volume creates them. */
const BITNAMI = '/bitnami';
const CONFLUENT = '/var/lib/zookeeper';
/** Directory of the logs in a new container with only the first of Confluent's two volumes. */
const LOGS_IN_CONFLUENT_DATA = `${CONFLUENT}/data/log`;

function layoutOf(image: ImageKind, root: string): DataLayout {
  const [data, logs = data] = {
    official: ['/data', '/datalog'],
    bitnami: [`${BITNAMI}/zookeeper/data`],
    confluent: [`${CONFLUENT}/data`, `${CONFLUENT}/log`],
  }[image];
  return { dataDir: root + data, dataLogDir: root + logs };
}

/** Returns the directories in which an image or a misplaced volume can have data. */
export function inspectedDirectories(variables: Variables, root: string): readonly string[] {
  const others = ['/logs', BITNAMI, `${BITNAMI}/zookeeper`, CONFLUENT, LOGS_IN_CONFLUENT_DATA];
  return [
    ...IMAGES.flatMap((image) => Object.values(layoutOf(image, root))),
    ...others.map((path) => root + path),
    ...['ZOO_DATA_DIR', 'ZOO_DATA_LOG_DIR'].flatMap((name) => variables.get(name) ?? []),
  ];
}

/** Returns the image whose directories have data, or else are a volume; null if there is none. */
export function homeOf(variables: Variables, volumes: Volumes): ImageKind | null {
  const { root, directories } = volumes;
  if (hasData(layoutOf('bitnami', root), volumes)) return 'bitnami';
  if (hasData(layoutOf('confluent', root), volumes)) return 'confluent';
  // Containers of all images use /data if they have no other volume.
  const { dataLogDir } = layoutOf('official', root);
  if (directories.get(dataLogDir)?.hasLogs && !variables.has('ZOO_DATA_LOG_DIR')) return 'official';
  if (directories.has(root + BITNAMI)) return 'bitnami';
  return directories.has(root + CONFLUENT) ? 'confluent' : null;
}

/**
 * Returns the directories of a container: those that a variable names, else those with data, else
 * those on a volume. {@link checkLayout} finds data that remains outside of them.
 */
export function chooseLayout(image: ImageKind, variables: Variables, volumes: Volumes): DataLayout {
  const { root, directories } = volumes;
  // Bitnami's image replaces this variable.
  const named = image === 'bitnami' ? undefined : variables.get('ZOO_DATA_DIR');
  const owner = named === undefined ? ownerOf(image, volumes) : 'official';
  const usual = layoutOf(owner, root);
  const dataDir = named ?? usual.dataDir;
  const inData = root + LOGS_IN_CONFLUENT_DATA;
  const candidates = [usual.dataLogDir, dataDir, ...(owner === 'confluent' ? [inData] : [])];
  // Without logs, they belong on the volume of the data, unless the image has one for them.
  let forNewLogs = owner === 'official' && image !== 'official' ? dataDir : usual.dataLogDir;
  if (owner === 'confluent' && directories.has(dataDir) && !directories.has(usual.dataLogDir)) {
    forNewLogs = inData;
  }
  const dataLogDir =
    variables.get('ZOO_DATA_LOG_DIR') ??
    candidates.find((path) => directories.get(path)?.hasLogs) ??
    forNewLogs;
  return { dataDir, dataLogDir: isSame(dataDir, dataLogDir, volumes) ? dataDir : dataLogDir };
}

/** Returns the image whose directories a container uses. */
function ownerOf(image: ImageKind, volumes: Volumes): ImageKind {
  const { root, directories } = volumes;
  const images = [image, ...IMAGES];
  const owner =
    images.find((it) => directories.get(layoutOf(it, root).dataDir)?.hasSnapshots) ??
    images.find((it) => hasData(layoutOf(it, root), volumes));
  if (owner !== undefined) return owner;
  if (directories.has(root + BITNAMI) && image !== 'confluent') return 'bitnami';
  if (directories.has(root + CONFLUENT)) return 'confluent';
  return directories.has(root + BITNAMI) ? 'bitnami' : 'official';
}

/**
 * Checks that a server with these directories leaves no snapshot and no transaction log unread.
 *
 * @throws VariableError that names both directories
 */
export function checkLayout({ dataDir, dataLogDir }: DataLayout, volumes: Volumes): void {
  const { root, directories } = volumes;
  const kinds = [
    { has: 'hasSnapshots', what: 'snapshots', used: dataDir, key: 'dataDir' },
    { has: 'hasLogs', what: 'transaction logs', used: dataLogDir, key: 'dataLogDir' },
  ] as const;
  const problems: string[] = [];
  for (const { has, what, used, key } of kinds) {
    for (const [path, facts] of directories) {
      if (!facts[has] || isSame(path, used, volumes)) continue;
      problems.push(
        directories.get(used)?.[has]
          ? `both ${used} and ${path} have ${what}: a server can use only one of them; keep the one with the data of this server, and unmount the other, or rename its version-2`
          : `${path} has ${what}, but ${key} is ${used}: the server would start without them; mount their volume at ${used}, or correct ${key}`,
      );
    }
  }
  const isWithoutLogs =
    dataLogDir === root + LOGS_IN_CONFLUENT_DATA && !directories.has(dataLogDir);
  if (isWithoutLogs && directories.get(dataDir)?.hasSnapshots) {
    problems.push(
      `${dataDir} has snapshots, but ${layoutOf('confluent', root).dataLogDir} is not mounted: Confluent’s image has the latest writes there, in an anonymous volume if none was named; mount that volume, or an empty one if it is lost`,
    );
  }
  if (problems.length > 0) throw new VariableError(problems.join('\n'));
}

function hasData(layout: DataLayout, { directories }: Volumes): boolean {
  const found = Object.values(layout).map((path) => directories.get(path));
  return found.some((facts) => facts?.hasSnapshots || facts?.hasLogs);
}

function isSame(a: string, b: string, { directories }: Volumes): boolean {
  return (directories.get(a)?.identity ?? a) === (directories.get(b)?.identity ?? b);
}
