import { InvocationError } from '../../command/exit.ts';

/** Returns the name of a unit, without `.service`. @throws InvocationError */
export function readUnitName(option: string): string {
  const name = option.replace(/\.service$/, '');
  if (/^[A-Za-z0-9_][A-Za-z0-9_.-]{0,200}$/.test(name)) return name;
  throw new InvocationError(`--name ${name}: use letters, digits, dots and dashes, as in okapi-2`);
}
