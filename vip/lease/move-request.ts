import { parseObject } from './lease-record.ts';

/**
 * Content of the node beside that of an address, see `requestPath`. The record itself belongs to
 * its holder, so other machines write their requests here. Only a change counts: an old request
 * proves nothing.
 */
export type MoveRequest =
  /**
   * A machine can answer now and asks for the address: because of its priority, or because a
   * command wants it there.
   */
  | {
      readonly kind: 'take';
      readonly machine: string;
      readonly name: string;
      readonly priority: number;
      readonly isCommand: boolean;
    }
  /**
   * A command: the machine of this name is to ask for the address; null for any but the holder. The
   * holder keeps it until a machine asks, so a command can move nothing to a dead machine.
   */
  | { readonly kind: 'move'; readonly to: string | null }
  /**
   * The notify scripts of a former holder have ended late, and may have undone the work of the
   * holder's scripts, which must therefore run again.
   */
  | { readonly kind: 'repeat'; readonly machine: string };

/** Data of a new node: no request. */
export const NO_REQUEST: Uint8Array = Buffer.from('{}');

export function encodeRequest(request: MoveRequest): Uint8Array {
  return Buffer.from(JSON.stringify(request));
}

/** Returns the request; null if there is none or it is unreadable. */
export function decodeRequest(data: Uint8Array): MoveRequest | null {
  const found = parseObject(data);
  if (found === null) return null;
  if (found['kind'] === 'move') {
    const to = found['to'];
    return to === null || typeof to === 'string' ? { kind: 'move', to } : null;
  }
  const { machine, name, priority, isCommand } = found;
  if (found['kind'] === 'repeat') {
    return typeof machine === 'string' ? { kind: 'repeat', machine } : null;
  }
  const isValid =
    found['kind'] === 'take' &&
    typeof machine === 'string' &&
    typeof name === 'string' &&
    typeof priority === 'number';
  return isValid ? { kind: 'take', machine, name, priority, isCommand: isCommand === true } : null;
}
