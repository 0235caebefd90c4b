import { CommandChild, IP } from '../../kernel/io/command-child.ts';
import { KernelRouting } from '../kernel-routing.ts';

/** Returns the routes and rules of this machine. Its processes of `ip` start when they are used. */
export function openRouting(): { readonly routing: KernelRouting; close(): void } {
  const open = (family: 4 | 6): CommandChild =>
    new CommandChild({ ...IP, command: `ip -${family} -oneline -force -batch -` });
  const shells = { 4: open(4), 6: open(6) };
  return {
    routing: new KernelRouting(shells),
    close: () => {
      for (const shell of Object.values(shells)) shell.close();
    },
  };
}
