/** What programs, scripts and configurations can rely on, as the build of a release has it. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  type CommandOption,
  type CommandTable,
  dashed,
  entriesOf,
  operandRange,
} from '../../../cli/command/command.ts';
import type { ConfigKey } from '../../../config/keys/key.ts';
import type { Route } from '../../../server/ops/http/access-table.ts';

/**
 * Words by their subject, as `--long` and `-l=--long` by `command ls`. A later release can have
 * further subjects and words, and must keep the earlier ones.
 */
export type Facts = ReadonlyMap<string, readonly string[]>;

type Fact = readonly [subject: string, words: readonly string[]];

/** Compiled files by the entry of the package that they are. */
const ENTRIES = {
  okapi: 'client/index',
  'okapi/recipes': 'client/recipes/index',
  'okapi/testing': 'cli/testing/index',
};
/** Classes that the package exports only as types. */
const TYPE_CLASSES = { OkapiClient: 'client/okapi-client', Transaction: 'client/transaction' };
const LISTENERS = ['client', 'secureClient', 'admin', 'metrics'] as const;
/** This many operands stand for any number. */
const MANY = 4;

/** @param dist compiled files of a release */
export function loadFrom<Module>(dist: string, file: string): Promise<Module> {
  return import(pathToFileURL(path.join(dist, `${file}.js`)).href);
}

/** Reads commands, options, keys, four-letter words, routes, exports and deployment names. */
export async function readInterface(dist: string): Promise<Facts> {
  const parts = [readCommands, readKeys, readRoutes, readExports, readDeployment].map((read) =>
    read(dist),
  );
  return new Map((await Promise.all(parts)).flat());
}

export function formatFacts(facts: Facts): string {
  return [...facts].map(([subject, words]) => `${[subject, '|', ...words].join(' ')}\n`).join('');
}

export function parseFacts(text: string): Facts {
  const rows = [...text.matchAll(/^(\w.*?) \|(.*)$/gm)];
  return new Map(rows.map(([, subject, words]) => [subject!, words!.match(/\S+/g) ?? []]));
}

/** Returns what `later` has not kept. */
export function missingFacts(earlier: Facts, later: Facts): string[] {
  return [...earlier].flatMap(([subject, words]) => {
    const kept = later.get(subject);
    if (kept === undefined) return [subject];
    return words.filter((it) => !kept.includes(it)).map((it) => `${subject}: ${it}`);
  });
}

async function readCommands(dist: string): Promise<Fact[]> {
  const table = await loadFrom<{ COMMAND_TABLE: CommandTable }>(dist, 'cli/command-table');
  const facts: Fact[] = [];
  for (const { name, aliases = [], load } of entriesOf(table.COMMAND_TABLE)) {
    const { text } = await load();
    const { min, max } = operandRange(text);
    const counts = Array.from({ length: Math.min(max, MANY) - min + 1 }, (_, i) => min + i);
    const required = text.options.filter((it) => it.required).map((it) => dashed(it.name));
    const words = [
      ...aliases.map((it) => `alias:${it}`),
      ...counts.map((it) => `operands:${it}`),
      `requires:${required.join() || 'nothing'}`,
      ...text.options.flatMap(optionWords),
    ];
    facts.push([`command ${name}`, words]);
  }
  return facts;
}

/** Returns a word for each form of an option. Its restrictions are a part of these words. */
function optionWords(option: CommandOption): string[] {
  const { choices, isCount, isValueOptional, isRepeatable, conflicts, implies } = option;
  const name = dashed(option.name);
  // In 0.5.0, the value of a flag is null.
  const value = option.value ?? null;
  const values = value === null ? [] : (choices ?? [isCount ? '<count>' : '<text>']);
  const forms = [
    ...(value === null || isValueOptional ? [name] : []),
    ...values.map((it) => `${name}=${it}`),
    ...(isRepeatable ? [`${name}…`] : []),
  ];
  const limits = `${conflicts ? `,without:${conflicts}` : ''}${implies ? `,with:${implies}` : ''}`;
  return [
    ...forms.map((it) => it + limits),
    ...[...(option.short ?? '')].map((it) => `-${it}:${name}`),
  ];
}

async function readKeys(dist: string): Promise<Fact[]> {
  const { KEYS } = await loadFrom<{ KEYS: ConfigKey[] }>(dist, 'config/keys/keys');
  return KEYS.map(({ name, aliases = [], status, type }) => {
    const words = aliases.map((it) => `alias:${it}`);
    // A key without an effect can get one.
    if (status.kind !== 'used') return [`key ${name}`, words];
    const { kind, ...fields } = type;
    for (const [field, value] of Object.entries(fields)) {
      words.push(...[value].flat().map((it) => `${field}:${encodeURI(String(it))}`));
    }
    return [`key ${name}`, [kind, ...words]];
  });
}

async function readRoutes(dist: string): Promise<Fact[]> {
  const tables = await loadFrom<Record<string, Route[]>>(dist, 'server/ops/http/access-table');
  const { ADMIN_COMMANDS } = await loadFrom<{ ADMIN_COMMANDS: Map<string, unknown> }>(
    dist,
    'server/ops/http/commands/admin-commands',
  );
  const { FOUR_LETTER_WORDS } = await loadFrom<{ FOUR_LETTER_WORDS: string[] }>(
    dist,
    'config/four-letter-words',
  );
  const routes = Object.entries({ PATH_ROUTES: '', API_ROUTES: '', COMMAND_ROUTES: '/commands/' });
  return [
    ...routes.flatMap(([table, prefix]) =>
      tables[table]!.map(({ method, name, access }): Fact => {
        const listeners = LISTENERS.filter((it) => access[it] !== 'absent');
        return [`route ${method} ${prefix}${name}`, listeners];
      }),
    ),
    ['names below /commands', [...ADMIN_COMMANDS.keys()]],
    ['four-letter words', FOUR_LETTER_WORDS],
  ];
}

async function readExports(dist: string): Promise<Fact[]> {
  const facts: Fact[] = [];
  for (const [entry, file] of Object.entries(ENTRIES)) {
    const values = await loadFrom<Record<string, unknown>>(dist, file);
    const declarations = await readFile(path.join(dist, `${file}.d.ts`), 'utf8');
    const lists = declarations.match(/(?<=^export (type )?\{)[^}]*/gm) ?? [];
    const names = lists.join().match(/\w+(?=\s*(,|$))/g) ?? [];
    facts.push([`types ${entry}`, [...new Set([...names, ...Object.keys(values)])].sort()]);
    for (const [name, value] of Object.entries(values)) {
      facts.push([`value ${entry} ${name}`, membersOf(value)]);
    }
  }
  for (const [name, file] of Object.entries(TYPE_CLASSES)) {
    const values = await loadFrom<Record<string, unknown>>(dist, file);
    facts.push([`class ${name}`, membersOf(values[name])]);
  }
  return facts;
}

/** Returns the methods and accessors of a class, or the entries of a table of constants. */
function membersOf(value: unknown): string[] {
  if (typeof value !== 'function') {
    return Object.entries(value as object).map(([key, it]) => `${key}=${JSON.stringify(it)}`);
  }
  const names: string[] = [];
  const ends = [undefined, null, Object.prototype, Error.prototype];
  for (let it = value.prototype; !ends.includes(it); it = Object.getPrototypeOf(it)) {
    names.push(...Object.getOwnPropertyNames(it).filter((name) => name !== 'constructor'));
  }
  return ['function', ...names];
}

/** Reads the values of the chart with their aliases, and the names of the alerts. */
async function readDeployment(dist: string): Promise<Fact[]> {
  const read = (file: string) => readFile(path.join(dist, '../deploy', file), 'utf8');
  const schema = JSON.parse(await read('helm/values.schema.json'));
  const valuesIn = (node: typeof schema, name: string): Fact[] => {
    const it = { ...schema.definitions[path.basename(node.$ref ?? '')], ...node };
    const words = ['type', 'enum', 'pattern', 'minimum', 'maximum'].flatMap((field) =>
      [it[field] ?? []].flat().map((value) => `${field}:${String(value).replaceAll(' ', '%20')}`),
    );
    const children = Object.entries(it.properties ?? {});
    return [
      [name, words],
      ...children.flatMap(([key, child]) => valuesIn(child, `${name}.${key}`)),
    ];
  };
  const aliases = (await read('helm/other-names.yaml')).match(/^\w.*/gm)!;
  return [
    ...valuesIn(schema, 'chart values'),
    ['chart aliases', aliases.map((it) => it.replaceAll(' ', ''))],
    ['alerts', (await read('prometheus/okapi-alerts.yml')).match(/(?<=- alert: )\w+/g)!],
  ];
}
