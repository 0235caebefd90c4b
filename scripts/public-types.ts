/**
 * Selects the declarations that the entries of a library need, which are about half of those in the
 * files that they import. It relies on the compiler's layout: only a statement has its keyword in
 * the first column.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path/posix';

/** A name in a declaration file. */
type Reference = readonly [file: string, name: string];
type Statement = { readonly name: string; readonly text: string; readonly uses: Reference[] };

const COMMENT = /(?:\/\*\*(?:(?!\*\/)[\s\S])*\*\/\n)?/.source;
const KEYWORD = '(?:import|export|declare|type|interface) ';
const STATEMENT = new RegExp(`^${COMMENT}(${KEYWORD}.*\n(?:(?!${COMMENT}${KEYWORD}).*\n)*)`, 'gm');
const LIST = /^((?:import|export)(?: type)?) \{(.*)\}(?: from ['"](.*)['"])?;/;
const DECLARATION = /^(?:export |declare |abstract )*(?:class|const|function|interface|type) (\w+)/;
const INLINE_IMPORT = /\bimport\(['"](.*?)['"]\)\.(\w+)/g;
const NAMESPACE_IMPORT = /^import (?:type )?\* as (\w+) from (.*);\n/gm;
const JUTE_TYPES = 'protocol/jute-ts/dist/index.d.ts';

/**
 * Returns declaration files for CommonJS, with their comments, by {@link typesModuleOf}.
 *
 * @param roots the compiler's declaration files of the entries
 */
export function publicTypes(roots: readonly string[]): ReadonlyMap<string, string> {
  const files = new Map(roots.map((root) => [root, statementsOf(root)]));
  const needed = new Set([...files.values()].flat());
  // The iteration also visits what it adds.
  for (const { uses } of needed) {
    for (const [file, name] of uses) {
      if (!files.has(file)) files.set(file, statementsOf(file));
      for (const statement of files.get(file)!) if (statement.name === name) needed.add(statement);
    }
  }
  return new Map(
    [...files].map(([file, statements]) => {
      const texts = statements.filter((it) => needed.has(it)).map(({ text }) => text);
      return [typesModuleOf(file), texts.join('')];
    }),
  );
}

/** Returns the path of a declaration file in the library, without an extension. */
export function typesModuleOf(file: string): string {
  return `types/${file.replace(/\bdist\/|\.d\.ts$/g, '')}`;
}

/** An import or export of several names becomes a statement for each. */
function statementsOf(file: string): Statement[] {
  let source = readFileSync(file, 'utf8');
  for (const [line, name, id] of source.matchAll(NAMESPACE_IMPORT)) {
    const use = new RegExp(`(?<![\\w/-])${name}(?=\\.\\w)`, 'g');
    source = source.replace(line, '').replace(use, `import(${id})`);
  }
  return [...source.matchAll(STATEMENT)].flatMap(([whole, code = '']) => {
    const [, keyword, list, id] = LIST.exec(code) ?? [];
    if (list === undefined) return [declarationOf(file, { whole, code })];
    return [...list.matchAll(/(?:type )?(\w+)(?: as (\w+))?/g)].map(([binding, name, alias]) => {
      const uses: Reference[] = id === undefined ? [[file, name!]] : [];
      const from = id === undefined ? '' : ` from '${link(file, [id, name!], uses)}'`;
      return { name: alias ?? name!, text: `${keyword} { ${binding} }${from};\n`, uses };
    });
  });
}

function declarationOf(file: string, { whole, code }: { whole: string; code: string }): Statement {
  const name = DECLARATION.exec(code)?.[1];
  assert(name !== undefined, `${file} must import and export by name: ${code}`);
  const words = code.replace(/\/\*\*.*?\*\//gs, '').match(/\w+/g) ?? [];
  const uses = words.map((word): Reference => [file, word]);
  const text = whole
    .replace(INLINE_IMPORT, (_, id, type) => `import('${link(file, [id, type], uses)}').${type}`)
    // TypeScript 5 refuses `#private` with its default target.
    .replace('#private;', `private _${name};`);
  return { name, text, uses };
}

/** Adds an imported name to `uses`, and returns the specifier of its module in the library. */
function link(file: string, [id, name]: Reference, uses: Reference[]): string {
  if (id.startsWith('node:')) return id;
  assert(id === 'jute-ts' || id.startsWith('.'), `${file} must not import ${id}`);
  const target =
    id === 'jute-ts' ? JUTE_TYPES : path.join(file, '..', id.replace(/\.[jt]s$/, '.d.ts'));
  uses.push([target, name]);
  const relative = path.relative(path.dirname(typesModuleOf(file)), typesModuleOf(target));
  return `${relative.startsWith('.') ? '' : './'}${relative}.cjs`;
}
