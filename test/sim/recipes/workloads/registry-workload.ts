import {
  type ServiceRegistration,
  ServiceRegistry,
  type ServiceWatch,
} from '../../../../client/recipes/index.ts';
import type { Program } from '../program.ts';
import type { ProgramTree } from '../program-tree.ts';
import { childrenOf, differing, isOwnedBy, nodeOf, type Workload } from './workload.ts';

type Member = {
  readonly registry: ServiceRegistry;
  watch: ServiceWatch | null;
  registration: ServiceRegistration | null;
};

/** Each program registers, updates and unregisters an instance, and watches those of all others. */
export class RegistryWorkload implements Workload {
  readonly #tree: ProgramTree;
  readonly #path: string;
  /** Of the service. */
  readonly #name: string;
  readonly #members = new Map<Program, Member>();
  #port = 0;

  constructor(tree: ProgramTree, path: string, name: string) {
    this.#tree = tree;
    this.#path = path;
    this.#name = name;
  }

  async step(program: Program): Promise<void> {
    const member = this.#members.get(program) ?? {
      registry: new ServiceRegistry(program.client, this.#path, program.options),
      watch: null,
      registration: null,
    };
    this.#members.set(program, member);
    member.watch ??= await member.registry.watch(this.#name, program.waiting());
    const { registry, registration } = member;
    const port = ++this.#port;
    if (registration === null) {
      const instance = { name: this.#name, id: program.name, address: program.name, port };
      member.registration = await registry.register(instance, program.waiting());
      program.note('instance registered');
    } else if (program.random.chance(30)) {
      member.registration = null;
      await registration.unregister(program.waiting());
      program.note('instance unregistered');
    } else if (!program.isCalm && program.random.chance(50)) {
      // After the faults, no update may restore a record that was lost with its session.
      await registration.update({ port }, program.waiting());
      program.note('instance updated');
    }
    await program.work();
  }

  difference(programs: readonly Program[]): string | null {
    const records = [...childrenOf(this.#tree, `${this.#path}/${this.#name}`).values()];
    const stored = records.map(({ data }) => describe(JSON.parse(data)));
    const registered: string[] = [];
    for (const program of programs) {
      const { watch = null, registration = null } = this.#members.get(program) ?? {};
      const wrong = watch && differing(watch.instances.map(describe), stored);
      if (wrong !== null) return `the watch of ${program.name} has ${wrong}`;
      if (registration === null) continue;
      registered.push(describe(registration.instance));
      const node = nodeOf(this.#tree, registration.path);
      if (node === null || !isOwnedBy(node, program.client.session?.id)) {
        return `${program.name} is registered, and its session has no record`;
      }
    }
    const wrong = differing(stored, registered);
    return wrong && `the tree has ${wrong}`;
  }

  async dispose(program: Program): Promise<void> {
    await this.#members.get(program)?.registry.close();
  }
}

function describe({ id, port }: { readonly id: string; readonly port: number | null }): string {
  return `${id}:${port}`;
}
