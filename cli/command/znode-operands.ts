import type { Operand, Options } from './command.ts';
import type { Environment } from './environment.ts';
import { InvocationError } from './exit.ts';

export const PATH_OPERAND = {
  describe: 'znode path, such as /app/config',
  isZnode: true,
} as const satisfies Operand;

export const VERSION_OPTION = {
  version: { value: 'number', isCount: true, describe: 'only if the data version matches' },
} as const satisfies Options;

/** Returns a path operand without a slash at its end. @throws InvocationError */
export function pathOperand(path: string): string {
  if (!path.startsWith('/')) {
    throw new InvocationError(`${path}: a path begins with a slash, as in /${path}`);
  }
  return path === '/' ? path : path.replace(/\/+$/, '');
}

/** Returns the bytes of a value operand; `-` stands for standard input. */
export async function valueOperand(
  value: string,
  ports: Pick<Environment, 'readInput'>,
): Promise<Uint8Array> {
  return value === '-' ? await ports.readInput() : Buffer.from(value);
}
