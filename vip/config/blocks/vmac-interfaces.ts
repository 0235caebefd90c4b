import type { Diagnostics } from '../diagnostics.ts';
import type { Statement } from '../statement.ts';

/** Words that are followed by the name of an interface. */
const BEFORE_INTERFACE = /^(?:interface|dev|iif|oif)$/;

/**
 * Returns the statements with each interface that keepalived creates for `use_vmac` or
 * `use_ipvlan`, such as `vrrp.51`, replaced by the interface below it. `okapi vip` creates none,
 * and an instance that waited for one would never hold its addresses.
 */
export function replaceVmacInterfaces(
  statements: readonly Statement[],
  diagnostics: Diagnostics,
): readonly Statement[] {
  const parents = parentInterfaces(statements);
  const replace = (statement: Statement, owner: string): Statement => {
    const written = [statement.word, ...statement.values];
    const words = written.map((name, at) => {
      const parent = parents.get(name);
      const isInterface =
        owner === 'track_interface' || BEFORE_INTERFACE.test(written[at - 1] ?? '');
      if (parent === undefined || !isInterface) return name;
      diagnostics.warn(statement.place, {
        what: `okapi vip does not create the interface ${name}`,
        instead: `${parent} counts`,
        keepalived: 'creates it',
        remedy: `write ${parent}`,
      });
      return parent;
    });
    const block = statement.block?.map((it) => replace(it, statement.word)) ?? null;
    if (words.every((word, at) => word === written[at])) return { ...statement, block };
    const [word = '', ...values] = words;
    return { word, values, rest: values.join(' '), block, place: statement.place };
  };
  return parents.size === 0 ? statements : statements.map((it) => replace(it, ''));
}

/** Returns the interface of each instance by the name of the one that keepalived creates on it. */
function parentInterfaces(statements: readonly Statement[]): ReadonlyMap<string, string> {
  const blocksOf = (word: string): readonly (readonly Statement[])[] =>
    statements.filter((it) => it.word === word).map(({ block }) => block ?? []);
  const valuesOf = (block: readonly Statement[], word: string): readonly string[] | undefined =>
    block.findLast((it) => it.word === word)?.values;
  const [prefix = 'vrrp'] = valuesOf(blocksOf('global_defs').flat(), 'vmac_prefix') ?? [];
  const parents = new Map<string, string>();
  for (const block of blocksOf('vrrp_instance')) {
    const vmac = valuesOf(block, 'use_vmac') ?? valuesOf(block, 'use_ipvlan');
    const [parent] = valuesOf(block, 'interface') ?? [];
    if (vmac === undefined || parent === undefined) continue;
    const name = vmac[0] ?? `${prefix}.${valuesOf(block, 'virtual_router_id')?.[0]}`;
    if (name !== parent) parents.set(name, parent);
  }
  return parents;
}
